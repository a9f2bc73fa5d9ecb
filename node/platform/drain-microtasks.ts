// Waits until all code that only awaits settled promises has run.
import type { Clock } from '../../runtime/contracts/clock.ts'

/** Does not starve I/O when it is called in a loop. */
export async function drainMicrotasks(clock: Clock): Promise<void> {
  if (clock.afterMicrotasks !== undefined)
    return await new Promise((resolve) => clock.afterMicrotasks?.(resolve))
  await new Promise<void>((resolve) => clock.later(resolve))
  // A simulated clock may call back within a microtask. A tick queued from one runs only when none are left.
  await new Promise<void>((resolve) => process.nextTick(resolve))
}
