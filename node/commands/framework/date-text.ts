// Formats and parses times.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'

/** ISO 8601 in UTC, or raw milliseconds if out of range. */
export function dateText(ms: number): string {
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? String(ms) : date.toISOString()
}

const unitsMs: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }

/** A period counts back from now. @throws {Fault} `argument-invalid` */
export function timeOf(name: string, given: string, nowMs: number): Date {
  const [, amount, unit = ''] = /^(\d+)([smhd])$/.exec(given) ?? []
  const isExact = /^\d{4}-\d\d-\d\d(T[\d:.]+(Z|[+-]\d\d:\d\d))?$/.test(given)
  const time = new Date(isExact ? given : nowMs - Number(amount) * (unitsMs[unit] ?? 0))
  const day = given.slice(0, 10)
  if (!Number.isNaN(time.getTime()) && (!isExact || new Date(day).toISOString().startsWith(day))) return time
  throw new Fault(
    'argument-invalid',
    `Cannot use "${escapeText(given, 60)}" for --${name}: it is not a time or a period`,
    {
      hint: 'Write 2026-01-31, 2026-01-31T09:00:00Z or 2h. A time needs its zone, and a date is in UTC.',
    },
  )
}
