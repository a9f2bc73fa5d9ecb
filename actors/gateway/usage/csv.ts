// Writes usage as CSV.
import { writeCsv } from '../../shared/text/write-csv.ts'
import type { UsageRow } from './usage-archive.ts'

const columns = [
  'day',
  'key',
  'model',
  'provider',
  'requests',
  'inputTokens',
  'outputTokens',
  'spentUsd',
  'estimatedUsd',
] as const

/** Without an exponent, and without the noise of binary fractions. */
const number = (value: number): string => value.toFixed(9).replace(/\.?0+$/, '')

export function usageCsv(rows: readonly UsageRow[]): string {
  const names = rows.some(({ user }) => user) ? [...columns, 'user' as const] : columns
  return writeCsv([names, ...rows.map((row) => names.map((name) => row[name]))], {
    cast: { number },
    eof: false,
  })
}
