// The fault with which a session's stream ends.
import { Fault } from '../../runtime/faults/fault.ts'
import type { PeerStream } from '../../runtime/contracts/transport.ts'

export function streamBroken({ peer, address }: PeerStream, reason: string, cause?: Error): Fault {
  return new Fault('stream-broken', `Cannot use the stream to ${peer} at ${address}: ${reason}`, {
    hint: 'The session reconnects automatically and loses nothing unless it ends.',
    details: { peer, address },
    ...(cause && { cause }),
  })
}
