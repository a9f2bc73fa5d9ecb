// Connects a node that has a join token but no certificate to a join server.
import { sendJoinRequest } from './join-framing.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { openJoinStream } from '../../../../transports/libp2p/join-endpoint.ts'
import { fallbackMs, isWebSocketText } from '../../../../transports/libp2p/node-address.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { JoinChannel } from '../trust-commands.ts'
import type { JoinToken } from './join-token.ts'
import type { PeerId } from '../../../../runtime/contracts/transport.ts'

/** An open connection to a join server. */
export interface OpenJoinConnection extends JoinChannel {
  readonly peer: PeerId
  readonly address: string
}

/**
 * Tries the token's TCP addresses in order, and its WebSocket addresses beside them.
 * @throws {Fault} `address-missing` · the last one's `address-unusable` · `peer-unreachable` · `peer-refused`
 */
export async function connectToJoinServer(token: JoinToken, clock: Clock): Promise<OpenJoinConnection> {
  const { cluster, fingerprint } = token
  const { tcp = [], ws = [] } = Object.groupBy(token.addresses, (one) =>
    isWebSocketText(one) ? 'ws' : 'tcp',
  )
  const race = new AbortController()
  const { signal } = race
  const firstOf = async (addresses: readonly string[]): Promise<OpenJoinConnection> => {
    let last: unknown = addressMissing()
    for (const address of addresses) {
      try {
        const stream = await openJoinStream({ address, cluster, fingerprint, clock, signal })
        if (signal.aborted) stream.close()
        signal.throwIfAborted()
        race.abort()
        const ask = (request: Uint8Array): Promise<Uint8Array> => sendJoinRequest(stream, request, clock)
        return { peer: stream.peer, address, binding: stream.binding, ask }
      } catch (fault) {
        last = fault
        if (signal.aborted) break
      }
    }
    throw last
  }
  if (ws.length === 0) return await firstOf(tcp)
  const fallback = Promise.withResolvers<void>()
  const alarm = clock.alarm(clock.now() + fallbackMs, () => fallback.resolve())
  const byWebSocket = fallback.promise.then(() => firstOf(ws))
  return await Promise.any([firstOf(tcp).finally(fallback.resolve), byWebSocket])
    .catch(() => byWebSocket)
    .finally(() => alarm.cancel())
}

function addressMissing(): Fault {
  return new Fault('address-missing', 'Cannot join: the token names no address', {
    hint: 'Make a token with "troupe cluster token DIR --address ADDRESS".',
  })
}
