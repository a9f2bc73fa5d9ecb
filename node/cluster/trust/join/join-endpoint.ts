// Passes the requests on a node's join endpoint to its join server.
import type { PeerStream } from '../../../../runtime/contracts/transport.ts'
import type { JoinServer } from './join-server.ts'

/** Issues a certificate to a peer with a token or an expiring certificate. */
export async function handleJoinRequest(
  joinServer: JoinServer | undefined,
  stream: PeerStream,
  request: Uint8Array,
): Promise<Uint8Array | undefined> {
  if (joinServer === undefined) return undefined
  const { binding = new Uint8Array(0) } = stream as PeerStream & { readonly binding?: Uint8Array }
  const peer = stream.peer === '' ? {} : { peer: stream.peer }
  return await joinServer.answer(request, { source: sourceOf(stream.address), binding, ...peer })
}

/** Strips the port so that each host counts as one source. */
function sourceOf(address: string): string {
  return address.replace(/\/(?:tcp|udp)\/\d+.*$/, '')
}
