// Checks that a caller has joined a room.
import { Fault } from '../../../runtime/faults/fault.ts'
import { askRoom } from './edge-channel.ts'
import type { Host } from '../../../runtime/cell/cell.ts'

/** The room checks each message itself. This is for a tell, which has no reply, and an open stream. @throws {Fault} `access-denied` */
export function checkSeat(host: Host, path: string, { id }: { readonly id: string }): Promise<unknown> {
  return askRoom(host, path, { type: 'seat', caller: id, isUrgent: true })
}

export function seatMissing(path: string, attempt: 'send to' | 'read' = 'send to'): Fault {
  return new Fault('access-denied', `Cannot ${attempt} "${path}": the caller has no seat there`, {
    hint: 'Await caughtUp() of presence() first; without a login, use its send. A rule without "presence" needs no seat.',
    details: { needsSeat: true },
  })
}
