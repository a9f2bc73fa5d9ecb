// Keeps the queue slot of an attempt that was aborted, for example by a move, until its function has ended.
import { localRef } from '../../../runtime/messaging/ref.ts'
import { slotLeaseMs } from '../patterns/queue.ts'
import { outOfContext } from '../../../runtime/cell/context.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { Ticket, WorkflowSelf } from './history/history.ts'

const renewEveryMs = slotLeaseMs / 10

/**
 * Calls `run`. After an abort, the run may be on another node or may have ended, so this node renews the slot itself
 * until `run` settles or `dueMs` has passed.
 * @param slots the step's ticket; and its key, if the run holds a slot, which the next attempt must not share
 */
export async function keepingSlot(
  self: WorkflowSelf,
  slots: { readonly step: Ticket | undefined; readonly run: string | undefined },
  { signal, dueMs = Infinity }: { readonly signal: AbortSignal; readonly dueMs?: number | undefined },
  run: () => Promise<unknown>,
): Promise<unknown> {
  if ((slots.step ?? slots.run) === undefined) return await run()
  const { clock, timers } = localRef(self.ref).host
  // `self` cannot be used once its incarnation has ended.
  const [queue, own] = [slots.step && self.lookup(slots.step.queue), self.lookup(self.path)]
  let hasEnded = false
  let alarm: Alarm | undefined
  const report = (): void => {
    alarm?.cancel()
    const leftMs = hasEnded ? 0 : dueMs - clock.wall()
    // Within the step, a repeated attempt's tell would be taken for a duplicate.
    outOfContext(() => queue?.tell(leftMs > 0 ? 'linger' : 'vacate', slots.step?.id))
    if (slots.run !== undefined) own.tell('lingering', { key: slots.run, isOver: leftMs <= 0 })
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
