// Waits for a condition during a shutdown.
import { pause } from '../../../runtime/time/pause.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'

export const pollMs = 10

export async function pollUntil(
  clock: Clock,
  isDone: () => boolean,
  withinMs: number = Infinity,
): Promise<void> {
  for (const untilMs = clock.now() + withinMs; !isDone() && clock.now() < untilMs;) await pause(clock, pollMs)
}
