// Validates the fields of untrusted objects. It runs in worker threads, which load no schema library.
import { Fault } from 'troupe'

/** The longest reason for a ballot, a withdrawal or a contract's result, in characters. */
export const voteReasonLengthMax = 500
/** The longest proposal ID, proposal kind, voter name or contract name, in characters. */
const governanceNameLengthMax = 128

export class Input {
  readonly values: Readonly<Record<string, unknown>>
  readonly #noun: string

  /** Problems are thrown as the fault `NOUN-invalid`. */
  constructor(noun: string, value: unknown, keys: readonly string[]) {
    this.#noun = noun
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw this.invalid(`expected an object with ${keys.join(', ')}`)
    const unknown = Object.keys(value).find((key) => !keys.includes(key))
    if (unknown !== undefined) throw this.invalid(`"${shorten(unknown)}" is not one of ${keys.join(', ')}`)
    this.values = value as Record<string, unknown>
  }

  has(key: string): boolean {
    return this.values[key] !== undefined
  }

  /** Without a fallback, the text is required and cannot be blank. */
  text(key: string, lengthMax: number, fallback?: string): string {
    const value = this.values[key] ?? fallback
    if (typeof value !== 'string' || value.length > lengthMax || !value.isWellFormed())
      throw this.invalid(`"${key}" must be text of up to ${lengthMax} characters`)
    if (fallback === undefined && value.trim() === '') throw this.invalid(`"${key}" is empty`)
    return value
  }

  name(key: string, fallback?: string): string {
    const value = this.text(key, governanceNameLengthMax, fallback)
    if (/^[^\s\p{C}]+$/u.test(value)) return value
    throw this.invalid(`"${key}" must be a name without spaces or control characters`)
  }

  integer(key: string, { min, max }: { min: number; max: number }, fallback?: number): number {
    const value = this.values[key] ?? fallback
    if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value
    throw this.invalid(`"${key}" must be a whole number from ${min} to ${max}`)
  }

  choice<const T extends string>(key: string, options: readonly T[], fallback?: T): T {
    const value = (this.values[key] ?? fallback) as T
    if (options.includes(value)) return value
    throw this.invalid(`"${key}" must be one of ${options.join(', ')}`)
  }

  list(key: string, lengthMax: number): unknown[] {
    const value = this.values[key]
    if (Array.isArray(value) && value.length <= lengthMax) return value
    throw this.invalid(`"${key}" must be a list of up to ${lengthMax} entries`)
  }

  /** One name or a non-empty list of them. */
  names(key: string, lengthMax: number): string[] {
    if (typeof this.values[key] === 'string') return [this.name(key)]
    const items = this.list(key, lengthMax)
    if (items.length === 0) throw this.invalid(`"${key}" is empty`)
    return [...new Set(items.map((item) => new Input(this.#noun, { [key]: item }, [key]).name(key)))]
  }

  invalid(problem: string): Fault {
    return new Fault(`${this.#noun}-invalid`, `Invalid ${this.#noun.replace('-', ' ')}: ${problem}`, {
      hint: 'See docs/apps/healing/governance.md for the fields.',
    })
  }
}

export function shorten(text: string): string {
  return text.slice(0, voteReasonLengthMax).toWellFormed()
}
