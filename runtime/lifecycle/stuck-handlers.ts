// Lets the shutdown timeouts of stuck handlers run concurrently while a runtime stops its actors one by one.
import { Deadline } from '../time/timer-queue.ts'
import { killOverdue } from './termination.ts'
import type { Cell } from '../cell/cell.ts'

/**
 * Kills each actor below `guardian` that is handling a message now and still handles the same one after its `shutdownMs`.
 */
export function timeOutStuckHandlers(guardian: Cell): void {
  const { timers, clock } = guardian.host
  const pending = [guardian]
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    for (const cell of next.children()) {
      pending.push(cell)
      const { current, spec } = cell
      if (current === undefined || spec.shutdownMs === Infinity) continue
      const deadline = new Deadline(() => {
        if (cell.current === current) killOverdue(cell)
      })
      timers.add(deadline, clock.now() + spec.shutdownMs)
      // First in line, because another listener may complete the shutdown.
      cell.extras.whenEnded ??= []
      cell.extras.whenEnded.unshift(() => timers.remove(deadline))
    }
  }
}
