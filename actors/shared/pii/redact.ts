// Masks, hashes or removes the personal data in text and in JSON values.
import { createHmac } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { Fault } from 'troupe'
import { detectPii } from './detect.ts'
import type { DetectOptions, PiiMatch } from './detect.ts'

/** Pipelines hold a number that JavaScript would round as raw JSON. */
const json = JSON as JSON & { isRawJSON(value: unknown): value is { readonly rawJSON: string } }

export const piiActions = ['mask', 'hash', 'drop'] as const
export type PiiAction = (typeof piiActions)[number]

export interface RedactOptions extends DetectOptions {
  /** `mask` (the default) writes `[EMAIL]`, `hash` writes `[EMAIL:…]`, and `drop` writes nothing. */
  readonly action?: PiiAction | undefined
  /** The secret key that `hash` requires. */
  readonly key?: string | undefined
  readonly onMatch?: ((match: PiiMatch) => void) | undefined
}

/** Throws `pii-key-missing`. */
export function redactPii(text: string, options: RedactOptions = {}): string {
  let result = ''
  let position = 0
  for (const match of detectPii(text, options)) {
    options.onMatch?.(match)
    result += text.slice(position, match.start) + replacement(match, options)
    position = match.end
  }
  return result + text.slice(position)
}

/**
 * Redacts every string, number and key in a JSON value. A value's key is its label. Keys that become equal are
 * numbered, so that no value is lost. An object with `toJSON` is replaced by its result if that has personal data.
 */
export function redactPiiValue(value: unknown, options: RedactOptions = {}): unknown {
  if (typeof value === 'string') return redactPii(value, options)
  if (typeof value === 'number' || typeof value === 'bigint' || json.isRawJSON(value)) {
    const digits = json.isRawJSON(value) ? value.rawJSON : String(value)
    const redacted = redactPii(digits, options)
    return redacted === digits ? value : redacted
  }
  if (Array.isArray(value)) return value.map((item) => redactPiiValue(item, options))
  if (typeof value !== 'object' || value === null) return value
  if ('toJSON' in value && typeof value.toJSON === 'function') {
    const plain = (value as { toJSON(): unknown }).toJSON()
    const redacted = redactPiiValue(plain, options)
    return isDeepStrictEqual(redacted, plain) ? value : redacted
  }
  const entries = new Map<string, unknown>()
  for (const [label, item] of Object.entries(value)) {
    // No pattern matches a plain identifier, and most keys are one.
    const isPlain = /^[a-z][A-Za-z_]*$/.test(label) && (options.modelNames?.get(label) ?? []).length === 0
    let key = isPlain ? label : redactPii(label, { ...options, label: undefined })
    while (key !== label && (entries.has(key) || Object.hasOwn(value, key)))
      key = `${key}_${entries.size + 1}`
    entries.set(key, redactPiiValue(item, { ...options, label }))
  }
  return Object.fromEntries(entries)
}

/** A keyed hash, because phone and card numbers are few enough to be found from a plain one. */
export function hashPii(text: string, key: string | undefined): string {
  if (key === undefined || key === '') {
    throw new Fault('pii-key-missing', 'Cannot hash personal data without a key', {
      hint: 'Set TROUPE_PII_KEY to a long random text, or pass the key option.',
    })
  }
  return createHmac('sha256', key).update(text).digest('hex').slice(0, 32)
}

function replacement({ type, text }: PiiMatch, { action = 'mask', key }: RedactOptions): string {
  if (action === 'drop') return ''
  if (action === 'mask') return `[${type.toUpperCase()}]`
  const lower = text.normalize('NFKC').toLowerCase()
  const canonical = type === 'email' || type === 'name' ? lower : lower.replaceAll(/[^a-z\d]/g, '')
  return `[${type.toUpperCase()}:${hashPii(canonical, key)}]`
}
