// Exponential restart backoff with jitter.
import type { Backoff } from '../runtime/definitions/supervision.ts'
import { knownKeys, numberField, recordField, invalidField } from './spec-field.ts'
import type { NumberRange } from './spec-field.ts'

/** The longest delay of a backoff, which is the limit of Node.js's timers: about 24.8 days. */
export const delayMsMax = 2_147_483_647

/** `resetAfterMs` defaults to the mean of `minMs` and `maxMs`, as in Pekko. */
export const backoffDefaults: Backoff = Object.freeze({
  minMs: 100,
  maxMs: 30_000,
  factor: 2,
  jitter: 0.2,
  resetAfterMs: 15_050,
})

const ranges: { readonly [K in keyof Backoff]: NumberRange } = {
  minMs: { min: 1, max: delayMsMax, unit: 'ms' },
  maxMs: { min: 1, max: delayMsMax, unit: 'ms' },
  factor: { min: 1, max: 100 },
  jitter: { min: 0, max: 1 },
  resetAfterMs: { min: 0, max: delayMsMax, unit: 'ms' },
}

/**
 * Computes a restart delay. Growth is capped at `maxMs / (1 + jitter)`, so jitter still spreads restarts at the
 * cap.
 *
 * @param attempt starts at 1; lower values count as 1
 * @param random a random number in [0, 1)
 * @returns unrounded milliseconds from 0 to `maxMs`
 */
export function backoffDelay(policy: Backoff, attempt: number, random: number): number {
  // The power may overflow to Infinity (factor 2: from attempt 1,025 on); 0 × Infinity would be NaN.
  const growth = Math.min(policy.factor ** Math.max(0, attempt - 1), Number.MAX_VALUE)
  const middleMs = Math.min(policy.minMs * growth, policy.maxMs / (1 + policy.jitter))
  return Math.min(middleMs * (1 + policy.jitter * (2 * random - 1)), policy.maxMs)
}

/**
 * Increments the attempt number, or resets it to 1 after enough uptime.
 * @param attempt the last attempt's number, 0 when there was none
 * @param upMs how long the child lived since it was started last
 */
export function nextAttempt(policy: Backoff, attempt: number, upMs: number): number {
  return upMs >= policy.resetAfterMs ? 1 : attempt + 1
}

/**
 * Validates a backoff and fills in defaults.
 * @param given a partial backoff; omitting it returns `backoffDefaults` itself
 * @param field the name to be used in faults
 * @throws {Fault} `supervision-invalid` a field is unknown or out of range, or `minMs` exceeds `maxMs`
 */
export function backoff(given: Partial<Backoff> = {}, field: string = 'backoff'): Backoff {
  const record = recordField(field, given)
  const keys = knownKeys(record, Object.keys(ranges), `${field}.`)
  if (keys.length === 0) return backoffDefaults
  const take = (name: keyof Backoff, fallback: number): number =>
    numberField(`${field}.${name}`, record[name], ranges[name], fallback)
  const minMs = take('minMs', backoffDefaults.minMs)
  const maxMs = take('maxMs', backoffDefaults.maxMs)
  if (minMs > maxMs) {
    throw invalidField(
      `${field}.minMs`,
      minMs,
      `at most ${field}.maxMs, ${maxMs} ms`,
      `Raise ${field}.maxMs to ${minMs} or more.`,
    )
  }
  return Object.freeze({
    minMs,
    maxMs,
    factor: take('factor', backoffDefaults.factor),
    jitter: take('jitter', backoffDefaults.jitter),
    resetAfterMs: take('resetAfterMs', (minMs + maxMs) / 2),
  })
}
