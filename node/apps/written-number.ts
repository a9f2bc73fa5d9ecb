// A setting such as `1.10` or `0123`, which is a number or a text depending on the declaration that reads it.
import { isRounded } from '../platform/json/exact-numbers.ts'

export class WrittenNumber {
  readonly text: string
  readonly value: number

  constructor(text: string, value: number) {
    this.text = text
    this.value = value
  }
}

/** The text of a number, as it was written. Other values are returned unchanged. */
export function asText(value: unknown): unknown {
  if (value instanceof WrittenNumber) return value.text
  return typeof value === 'number' ? String(value) : value
}

/** Replaces each written number with its value, or with its text if the value would be another integer. */
export function withNumbers(value: unknown): unknown {
  if (value instanceof WrittenNumber) return isRounded(value.text) ? value.text : value.value
  if (Array.isArray(value)) return value.map(withNumbers)
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype)
    return value
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, withNumbers(member)]))
}
