// Connects a node that has a join token but no certificate to a join server.
import { sendJoinRequest } from './join-framing.ts'
import { Fault } from '../../../runtime/fault.ts'
import { openJoinStream } from '../../../transports/libp2p/join-endpoint.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { JoinChannel } from '../../trust/trust-commands.ts'
import type { JoinToken } from '../../trust/join/join-token.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'

/** An open connection to a join server. */
export interface OpenJoinConnection extends JoinChannel {
  readonly peer: PeerId
  readonly address: string
}

/**
 * Tries the token's addresses in order.
 * @throws {Fault} `address-missing` · the last one's `address-unusable` · `peer-unreachable` · `peer-refused`
 */
export async function connectToJoinServer(token: JoinToken, clock: Clock): Promise<OpenJoinConnection> {
  const { cluster, fingerprint } = token
  let last: unknown = addressMissing()
  for (const address of token.addresses) {
    try {
      const stream = await openJoinStream({ address, cluster, fingerprint, clock })
      const ask = (request: Uint8Array): Promise<Uint8Array> => sendJoinRequest(stream, request, clock)
      return { peer: stream.peer, address, binding: stream.binding, ask }
    } catch (fault) {
      last = fault
    }
  }
  throw last
}

function addressMissing(): Fault {
  return new Fault('address-missing', 'Cannot join: the token names no address', {
    hint: 'Make a token with "troupe cluster token DIR --address ADDRESS".',
  })
}
