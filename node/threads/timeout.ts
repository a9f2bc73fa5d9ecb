// Timeouts and delays on the runtime's timer queue.
import { Deadline } from '../../runtime/scheduling/timer-queue.ts'
import { Fault } from '../../runtime/fault.ts'
import type { Host } from '../../runtime/cell.ts'

/** @throws {Fault} `thread-silent` on timeout */
export async function withTimeout<T>(host: Host, ms: number, promise: Promise<T>): Promise<T> {
  const { promise: over, reject } = Promise.withResolvers<never>()
  const deadline = new Deadline(() =>
    reject(
      new Fault('thread-silent', `Cannot call another thread: timed out after ${ms} ms`, {
        hint: 'Run "threads" to check whether it is blocked.',
        outcome: 'unknown',
      }),
    ),
  )
  host.timers.add(deadline, host.clock.now() + ms)
  try {
    return await Promise.race([promise, over])
  } finally {
    host.timers.remove(deadline)
  }
}

/** Resolves after `ms`. Unlike the clock-based `pause`, it never resolves once the runtime has stopped. */
export function pause(host: Host, ms: number): Promise<void> {
  return new Promise((resolve) => {
    host.timers.add(new Deadline(resolve), host.clock.now() + ms)
  })
}
