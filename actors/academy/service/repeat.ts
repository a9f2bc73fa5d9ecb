// Runs the academy's periodic work.
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../text.ts'
import type { AppContext } from 'troupe'

/** Runs `work` after each interval until the signal aborts. A failure is logged once, until it changes or ends. */
export async function repeat(
  { log, signal }: Pick<AppContext, 'log' | 'signal'>,
  what: string,
  intervalMs: number,
  work: () => unknown,
): Promise<void> {
  let lastProblem = ''
  while (!signal.aborted) {
    try {
      await sleep(intervalMs, undefined, { signal, ref: false })
      await work()
      lastProblem = ''
    } catch (error) {
      const problem = messageOf(error)
      if (problem !== lastProblem && !signal.aborted) log.warn(`Cannot ${what}, retrying: ${problem}`)
      lastProblem = problem
    }
  }
}
