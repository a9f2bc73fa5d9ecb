// Computes the occurrences of a cron pattern in a time zone.
import { createRequire } from 'node:module'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type * as Croner from 'croner'

/** Characters in a cron pattern. */
export const cronPatternMax = 1_000

export interface CronSchedule {
  /** Five fields, six with leading seconds, or a name such as `@daily`. */
  readonly pattern: string
  /** An IANA name such as `Europe/Berlin`. Default UTC, so that all nodes agree. */
  readonly timeZone?: string | undefined
}

let croner: typeof Croner | undefined

/**
 * Returns the first occurrence after a time, both in milliseconds since 1970, or undefined if there is none.
 * @throws {Fault} `cron-invalid`
 */
export function nextCronTime(schedule: CronSchedule, afterMs: number): number | undefined {
  const { pattern, timeZone = 'UTC' } = Object(schedule) as CronSchedule
  if (typeof pattern !== 'string' || pattern.trim() === '' || pattern.length > cronPatternMax)
    throw cronInvalid(`the pattern is not a string of 1 to ${cronPatternMax} characters`)
  if (typeof timeZone !== 'string' || timeZone === '') throw cronInvalid('the time zone is not a name')
  croner ??= createRequire(import.meta.url)('croner') as typeof Croner
  try {
    return new croner.Cron(pattern.trim(), { timezone: timeZone }).nextRun(new Date(afterMs))?.getTime()
  } catch (error) {
    const { message } = describeThrown(error)
    throw cronInvalid(`"${escapeText(pattern, 60)}" in "${escapeText(timeZone, 60)}" is invalid (${message})`)
  }
}

export function cronInvalid(problem: string): Fault {
  return new Fault('cron-invalid', `Cannot use the schedule: ${problem}`, {
    hint: "Write a schedule such as { pattern: '30 6 * * MON-FRI', timeZone: 'Europe/Berlin' }.",
  })
}
