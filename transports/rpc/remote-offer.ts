// Offers a message to a remote actor and waits until its mailbox accepts it.
import { Deadline } from '../../runtime/time/timer-queue.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { deadLetterFault } from '../../runtime/messaging/router.ts'
import type { Envelope } from '../../runtime/protocol/envelope.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { ReplyTable } from './reply-table.ts'
import type { RemoteOffer } from '../routing/routed-message.ts'

/** Extra wait after the deadline, so that the remote mailbox decides whether the offer expired. */
export const offerGraceMsMax = 1_000

/** Resolves when the message is accepted; otherwise rejects with a fault. */
export async function makeRemoteOffer(
  deps: { readonly host: Host; readonly replies: ReplyTable; readonly thread: number },
  envelope: Envelope,
  timeoutMs: number,
  send: (offer: RemoteOffer) => void,
): Promise<void> {
  const { host, replies, thread } = deps
  if (replies.isFull) throw deadLetterFault(envelope, 'wire-full')
  const dueMs = host.clock.now() + timeoutMs
  await new Promise<void>((resolve, reject) => {
    const ended = (): void => {
      host.timers.remove(deadline)
      replies.delete(id)
    }
    const refuse = (fault: Fault): void => {
      ended()
      reject(fault)
    }
    const settle = (): void => {
      ended()
      resolve()
    }
    const deadline = new Deadline(() => refuse(expired(envelope, timeoutMs)))
    const id = replies.open({ settle, refuse }, thread)
    host.timers.add(deadline, dueMs + offerGraceMsMax)
    send({ dueMs, replyTo: thread, id, settle, refuse })
  })
}

/** The fault for an offer that expired before it could be sent. */
export function offerLate({ to, name }: Envelope): Fault {
  return new Fault(
    'offer-expired',
    `Cannot offer "${name}" to "${to.path}": timed out waiting for a route to its thread`,
    { hint: 'Run "threads" to see why that thread is slow, or increase the timeout.' },
  )
}

function expired({ to, name }: Envelope, timeoutMs: number): Fault {
  return new Fault(
    'offer-expired',
    `Cannot offer "${name}" to "${to.path}": no answer from its thread within ${timeoutMs} ms, the outcome is unknown`,
    {
      hint: 'Inspect that thread with "threads"; retry only if a duplicate is harmless.',
      outcome: 'unknown',
    },
  )
}
