// The valibot schemas that the apps share. Each message continues a sentence whose subject is the field.
import * as v from 'valibot'
import { isRecord } from './values.ts'

export type Schema<T> = v.GenericSchema<unknown, T>
export type Shape<Entries extends v.ObjectEntries> = v.InferOutput<v.ObjectSchema<Entries, undefined>>
/** Throws. The path has the keys and the list indexes that lead to the field. */
export type Reject = (path: readonly (string | number)[], problem: string) => never

/** With `abortEarly`, a misspelt field is reported as missing, but a large input cannot cause many issues. */
export function parse<T>(schema: Schema<T>, value: unknown, reject: Reject, abortEarly = false): T {
  const { issues, output } = v.safeParse(schema, value, { abortEarly, abortPipeEarly: true })
  if (issues === undefined) return output
  const { path = [], input, message } = issues.find(({ expected }) => expected === 'never') ?? issues[0]
  const keys = path.map(({ key }) => key as string | number)
  return reject(keys, input === undefined ? 'is missing' : message)
}

/** Such as `checks[0].name`. The label may be empty. */
export function pathText(label: string, path: readonly (string | number)[]): string {
  const steps = path.map((key) => (typeof key === 'number' ? `[${key}]` : `.${key}`))
  return (label + steps.join('')).replace(/^\./, '')
}

/** The objects of valibot alone would accept a list too. */
export const record: Schema<Record<string, unknown>> = v.custom<Record<string, unknown>>(
  isRecord,
  'must be an object',
)
export const flag: Schema<boolean> = v.boolean('must be true or false')
export const finite: Schema<number> = v.custom<number>(Number.isFinite, 'must be a number')

/** For the options of `v.variant`. */
export function variantOf<const Entries extends v.ObjectEntries>(
  entries: Entries,
): v.StrictObjectSchema<Entries, string> {
  return v.strictObject(entries, `is not one of the fields ${Object.keys(entries).join(', ')}`)
}

/** Refuses unknown keys. */
export function object<const Entries extends v.ObjectEntries>(entries: Entries): Schema<Shape<Entries>> {
  return v.pipe(record as Schema<unknown>, variantOf(entries) as Schema<Shape<Entries>>)
}

/** Unlike `v.record`, it keeps and checks keys such as `constructor`. */
export function table<T>(key: Schema<string>, value: Schema<T>): Schema<Record<string, T>> {
  const toMap = v.transform(
    (given: Record<string, unknown>) => new Map<unknown, unknown>(Object.entries(given)),
  )
  return v.pipe(
    record,
    toMap,
    v.map(key, value),
    v.transform((map) => Object.fromEntries(map)),
  )
}

/** Checks the length before the items. */
export function list<T>(item: Schema<T>, max: number): Schema<T[]> {
  const isShort = (value: unknown): boolean => Array.isArray(value) && value.length <= max
  return v.pipe(v.custom<unknown[]>(isShort, `must be a list of at most ${max} items`), v.array(item))
}

export function whole(min: number, max: number = Number.MAX_SAFE_INTEGER): Schema<number> {
  const message = `must be a whole number from ${min} to ${max}`
  return v.pipe(v.number(message), v.integer(message), v.minValue(min, message), v.maxValue(max, message))
}

export function string(max: number): Schema<string> {
  const message = `must be text of at most ${max} characters`
  return v.pipe(v.string(message), v.maxLength(max, message))
}

export function unicode(max: number): Schema<string> {
  const message = `must be Unicode text of at most ${max} characters`
  return v.pipe(
    v.string(message),
    v.maxLength(max, message),
    v.check((given) => given.isWellFormed(), message),
  )
}

export function choice<const T extends string>(choices: readonly T[]): Schema<T> {
  return v.picklist(choices, `must be one of ${choices.join(', ')}`)
}

export function matching(pattern: RegExp, message: string): Schema<string> {
  return v.pipe(v.string(message), v.regex(pattern, message))
}
