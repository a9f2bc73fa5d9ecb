// Validates the settings of healing and alerts, and the arguments of actions.
import { Fault } from 'troupe'
import * as v from 'valibot'
import { list, matching, object, parse, pathText, table } from './schemas.ts'
import type { Schema, Shape } from './schemas.ts'

/** Entries in a list of checks, rules, alert targets or arguments. */
const settingEntriesMax = 200

export const text: Schema<string> = matching(/./s, 'must be text')
export const texts: Schema<string[]> = listOf(
  v.pipe(v.union([v.string(), v.number()], 'must be text'), v.transform(String)),
)
export const headers: Schema<Record<string, string>> = v.nullish(
  table(
    matching(/^[\w-]+$/, 'must be the name of a header'),
    matching(/^[ -~]+$/, 'must be printable ASCII text'),
  ),
  {},
)

/** Accepts the scheme and its TLS variant. */
export function url(scheme: 'http' | 'smtp' = 'http'): Schema<string> {
  const message = `must be a URL that starts with ${scheme}:// or ${scheme}s://`
  return v.pipe(
    text,
    v.url(message),
    v.transform((given) => new URL(given)),
    v.check(({ protocol, host }) => [`${scheme}:`, `${scheme}s:`].includes(protocol) && host !== '', message),
    v.check(
      ({ username, password }) => scheme === 'smtp' || username + password === '',
      'must have no user name; use an Authorization header',
    ),
    v.transform(({ href }) => href),
  )
}

/** A single entry counts as a list of one. */
export function listOf<T>(item: Schema<T>): Schema<T[]> {
  const toList = v.transform((value): unknown => [value].flat())
  return v.nullish(v.pipe(v.unknown(), toList, list(item, settingEntriesMax)), [])
}

/** @throws {Fault} `setting-invalid` */
export function parseSetting<T>(label: string, schema: Schema<T>, value: unknown): T {
  return parse(schema, value, (path, problem) => {
    throw settingInvalid(pathText(label, path), `it ${problem}`)
  })
}

/** The `parse` of an action that has these arguments. */
export function argsOf<const Entries extends v.ObjectEntries>(
  entries: Entries,
): (args: unknown) => Shape<Entries> {
  return (args) => parseSetting('args', object(entries), args)
}

export function settingInvalid(label: string, problem: string): Fault {
  return new Fault('setting-invalid', `Invalid ${label}: ${problem}`, {
    hint: 'See docs/reference/healing.md.',
  })
}
