// Formats an invalid value briefly for a fault message.
import { escapeText } from '../../../runtime/faults/escape.ts'

/** Maximum characters shown. */
const shownMax = 60

export function describeValue(value: unknown): string {
  if (typeof value === 'string') return `"${escapeText(value, shownMax)}"`
  if (typeof value === 'number' || value === null || value === undefined) return String(value)
  return `a ${typeof value}`
}
