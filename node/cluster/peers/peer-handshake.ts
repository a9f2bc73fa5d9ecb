// The peer handshake: two nodes exchange process identities on a dedicated stream.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { versions } from '../../../transports/session/packet.ts'
import { tryParseJson } from '../../platform/json/parse-json.ts'
import { exchange } from '../trust/exchange.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../../runtime/contracts/transport.ts'

export const peerHelloBytesMax = 2_048
/** How long a node waits for another node's hello on a new connection, before the handshake fails. */
export const peerHandshakeMsMax = 5_000
/** Magic prefix and protocol version. */
const magic = 'meet1'

/** Identifies one process of a node. */
export interface PeerHello {
  /** Random for each process. */
  readonly uid: string
  /** The node's name. */
  readonly name: string
  /** The cluster id. */
  readonly cluster: string
}

/** A received hello, with the highest wire version of its sender. */
interface ReceivedHello extends PeerHello {
  readonly wire: number
}

const uidPattern = /^[0-9a-f]{32}$/

/** Whether the bytes received so far could be the start of a hello. */
export function isHelloPrefix(bytes: Uint8Array): boolean {
  return magic.startsWith(new TextDecoder('latin1').decode(bytes.subarray(0, magic.length)))
}

/**
 * Sends this node's hello and waits for the peer's.
 * @throws {Fault} `peer-unreachable` `peer-refused` `wire-incompatible`
 */
export function initiateHandshake(stream: PeerStream, own: PeerHello, clock: Clock): Promise<PeerHello> {
  return exchange(stream, clock, {
    request: encodeHello(own),
    timeoutMs: peerHandshakeMsMax,
    decode(bytes) {
      const hello = decodeHello(bytes)
      if (hello === undefined) return undefined
      if (hello === 'malformed') return 'its hello is malformed'
      const { uid, name, cluster, wire } = hello
      if (cluster !== own.cluster) return `it belongs to the cluster "${cluster}"`
      return wire < versions.min ? wireIncompatible(hello) : { uid, name, cluster }
    },
    faultOf: (reason, hasAnswered) =>
      new Fault(
        hasAnswered ? 'peer-refused' : 'peer-unreachable',
        `Cannot complete the handshake with ${stream.peer} at ${stream.address}: ${reason}`,
        {
          hint: 'Check that the node runs the same version and belongs to this cluster.',
        },
      ),
  })
}

/** Responds to an incoming handshake. */
export function acceptHandshake(
  stream: PeerStream,
  first: Uint8Array,
  own: PeerHello,
): PeerHello | undefined {
  const hello = decodeHello(first)
  if (hello === undefined || typeof hello === 'string') {
    const hint = 'Check that the node runs the same version.'
    stream.abort(
      new Fault('peer-refused', `Cannot complete the handshake with ${stream.peer}: its hello is malformed`, {
        hint,
      }),
    )
    return undefined
  }
  stream.write(encodeHello(own))
  stream.close()
  const { uid, name, cluster } = hello
  return cluster === own.cluster ? { uid, name, cluster } : undefined
}

function encodeHello({ uid, name, cluster }: PeerHello): Uint8Array {
  return new TextEncoder().encode(`${magic} ${JSON.stringify({ uid, name, cluster, wire: versions.max })}\n`)
}

/** Returns undefined if the hello is incomplete. */
function decodeHello(bytes: Uint8Array): ReceivedHello | 'malformed' | undefined {
  if (bytes.byteLength > peerHelloBytesMax) return 'malformed'
  const end = bytes.indexOf(10)
  if (end < 0) return undefined
  const text = new TextDecoder().decode(bytes.subarray(0, end))
  if (!text.startsWith(`${magic} `)) return 'malformed'
  const fields = Object(tryParseJson(text.slice(magic.length + 1))) as Record<string, unknown>
  const { uid, name, cluster, wire = 1 } = fields
  if (typeof uid !== 'string' || !uidPattern.test(uid)) return 'malformed'
  if (typeof name !== 'string' || typeof cluster !== 'string' || typeof wire !== 'number') return 'malformed'
  return { uid, name, cluster, wire }
}

/** The newer node reports the mismatch. The sessions of both refuse each other. */
function wireIncompatible({ name, wire }: ReceivedHello): Fault {
  return new Fault(
    'wire-incompatible',
    `Cannot connect to node "${escapeText(name, 80)}": it speaks wire version ${wire}, and this node needs ${versions.min}`,
    { hint: 'Stop all nodes, then start them with the same release; see docs/operations/upgrade-troupe.md.' },
  )
}
