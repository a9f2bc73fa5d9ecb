// The retry policy of workflow steps and cron jobs.
import { durableDelayMsMax } from '../../../runtime/durable/timers/durable-timer.ts'
import { Fault } from '../../../runtime/faults/fault.ts'

/** Retries with exponential backoff. */
export interface RetryPolicy {
  /** Attempts including the first; may be Infinity. Default 3. */
  readonly attemptsMax?: number
  /** Delay before the second attempt; default 1,000. */
  readonly delayMs?: number
  /** Multiplies the delay after each attempt; default 2. */
  readonly factor?: number
  /** Longest delay; default one minute, or `delayMs` if that is longer. */
  readonly delayMsMax?: number
  /** Selects the faults to retry; default all, even a refusal. If it throws, the fault is final. */
  readonly when?: (fault: Fault) => boolean
}

/** @throws {Fault} `retry-invalid` */
export function checkRetry(subject: string, policy: RetryPolicy = {}): void {
  const minimums = [
    ['attemptsMax', 1],
    ['delayMs', 0],
    ['factor', 1],
    ['delayMsMax', 0],
  ] as const
  const known: readonly string[] = [...minimums.map(([field]) => field), 'when']
  const unknown = Object.keys(policy).find((field) => !known.includes(field))
  if (unknown !== undefined)
    throw new Fault(
      'retry-invalid',
      `Cannot use the retry policy of "${subject}": it has no option "${unknown}"`,
      {
        hint: `Use ${known.join(', ')}.`,
      },
    )
  for (const [field, min] of minimums) {
    const value = policy[field]
    if (value === undefined || (typeof value === 'number' && value >= min)) continue
    throw new Fault(
      'retry-invalid',
      `Cannot use the retry policy of "${subject}": ${field} is ${String(value)}`,
      {
        hint: `Set ${field} to a number of at least ${min}.`,
      },
    )
  }
}

/** The delay after a failed attempt, counted from 1; undefined to give up. */
export function retryDelayMs(
  policy: RetryPolicy | undefined,
  attempt: number,
  fault: Fault,
): number | undefined {
  const {
    attemptsMax = 3,
    delayMs = 1_000,
    factor = 2,
    delayMsMax = Math.max(delayMs, 60_000),
    when,
  } = policy ?? {}
  if (attempt >= attemptsMax || !isRetryable(when, fault)) return undefined
  return delayMs === 0 ? 0 : Math.min(delayMs * factor ** (attempt - 1), delayMsMax, durableDelayMsMax)
}

function isRetryable(when: RetryPolicy['when'], fault: Fault): boolean {
  try {
    return when?.(fault) !== false
  } catch {
    return false
  }
}
