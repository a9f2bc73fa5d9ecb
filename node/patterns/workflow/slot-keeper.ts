// Keeps the queue slot of an attempt that was aborted, for example by a move, until its function has ended.
import { localRef } from '../../../runtime/messaging/ref.ts'
import { slotLeaseMs } from '../queue.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { Ticket, WorkflowSelf } from './history.ts'

const renewEveryMs = slotLeaseMs / 10

/**
 * Calls `run`. After an abort, the run may be on another node or may have ended, so this node renews the slot itself
 * until `run` settles or `dueMs` has passed.
 */
export async function keepingSlot(
  self: WorkflowSelf,
  { id, queue }: Ticket,
  { signal, dueMs = Infinity }: { readonly signal: AbortSignal; readonly dueMs?: number | undefined },
  run: () => Promise<unknown>,
): Promise<unknown> {
  const { clock, timers } = localRef(self.ref).host
  // `self` cannot be used once its incarnation has ended.
  const ref = self.lookup(queue)
  let hasEnded = false
  let alarm: Alarm | undefined
  const report = (): void => {
    alarm?.cancel()
    const leftMs = hasEnded ? 0 : dueMs - clock.wall()
    ref.tell(leftMs > 0 ? 'linger' : 'vacate', id)
    if (leftMs > 0) alarm = timers.alarm(timers.now() + Math.min(leftMs, renewEveryMs), report)
  }
  // The listener stays after the end, because a move can still drop the result.
  signal.addEventListener('abort', report)
  try {
    return await run()
  } finally {
    hasEnded = true
    if (signal.aborted) report()
  }
}
