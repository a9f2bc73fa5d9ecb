// The peer handshake: two nodes exchange process identities on a dedicated stream.
import { Fault } from '../../runtime/fault.ts'
import type { Alarm, Clock } from '../../runtime/clock.ts'
import type { PeerStream } from '../../runtime/transport.ts'

export const cardBytesMax = 2_048
/** Timeout for the peer's hello. */
export const meetingMsMax = 5_000
/** Magic prefix and protocol version. */
const mark = 'meet1'

/** Identifies one process of a node. */
export interface Card {
  /** Random for each process. */
  readonly uid: string
  /** The node's name. */
  readonly name: string
  /** The cluster id. */
  readonly cluster: string
}

const uidPattern = /^[0-9a-f]{32}$/

/** Whether the bytes received so far could be the start of a hello. */
export function isCard(bytes: Uint8Array): boolean {
  return mark.startsWith(new TextDecoder('latin1').decode(bytes.subarray(0, mark.length)))
}

/**
 * Sends this node's hello and waits for the peer's.
 * @throws {Fault} `peer-unreachable` `peer-refused`
 */
export function meet(stream: PeerStream, own: Card, clock: Clock): Promise<Card> {
  return new Promise((resolve, reject) => {
    let bytes = new Uint8Array(0)
    const fail = (code: string, how: string): void => {
      late.cancel()
      const fault = new Fault(
        code,
        `Cannot complete the handshake with ${stream.peer} at ${stream.address}: ${how}`,
        {
          hint: 'Check that the node runs the same version and belongs to this cluster.',
        },
      )
      // Reject first: aborting may call `closed` synchronously and mask the cause.
      reject(fault)
      stream.abort(fault)
    }
    const late: Alarm = clock.alarm(clock.now() + meetingMsMax, () =>
      fail('peer-unreachable', `no answer within ${meetingMsMax} ms`),
    )
    stream.listen({
      data: (piece) => {
        bytes = joined(bytes, piece)
        const card = bytes.byteLength > cardBytesMax ? 'long' : read(bytes)
        if (card === undefined) return
        if (typeof card === 'string') return fail('peer-refused', 'its hello is malformed')
        late.cancel()
        if (card.cluster !== own.cluster)
          return fail('peer-refused', `it belongs to the cluster "${card.cluster}"`)
        resolve(card)
        stream.close()
      },
      drained: () => undefined,
      closed: () => fail('peer-unreachable', 'it closed the connection'),
    })
    stream.write(written(own))
  })
}

/** Responds to an incoming handshake. */
export function answerMeeting(stream: PeerStream, first: Uint8Array, own: Card): Card | undefined {
  const card = read(first)
  if (card === undefined || typeof card === 'string') {
    const hint = 'Check that the node runs the same version.'
    stream.abort(
      new Fault('peer-refused', `Cannot complete the handshake with ${stream.peer}: its hello is malformed`, {
        hint,
      }),
    )
    return undefined
  }
  stream.write(written(own))
  stream.close()
  return card.cluster === own.cluster ? card : undefined
}

function written({ uid, name, cluster }: Card): Uint8Array {
  return new TextEncoder().encode(`${mark} ${JSON.stringify({ uid, name, cluster })}\n`)
}

/** Returns undefined if the hello is incomplete. */
function read(bytes: Uint8Array): Card | 'malformed' | undefined {
  if (bytes.byteLength > cardBytesMax) return 'malformed'
  const end = bytes.indexOf(10)
  if (end < 0) return undefined
  const text = new TextDecoder().decode(bytes.subarray(0, end))
  if (!text.startsWith(`${mark} `)) return 'malformed'
  try {
    const { uid, name, cluster } = Object(JSON.parse(text.slice(mark.length + 1))) as Record<string, unknown>
    if (typeof uid !== 'string' || !uidPattern.test(uid)) return 'malformed'
    if (typeof name !== 'string' || typeof cluster !== 'string') return 'malformed'
    return { uid, name, cluster }
  } catch {
    return 'malformed'
  }
}

function joined(one: Uint8Array, other: Uint8Array): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(one.byteLength + other.byteLength)
  all.set(one)
  all.set(other, one.byteLength)
  return all
}
