// Describes how a revert changes a state, one line for each field.
import { isDeepStrictEqual } from 'node:util'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { plain } from '../../../platform/json/plain.ts'

export function* differencesOf(field: string, now: unknown, then: unknown): Generator<string> {
  if (isDeepStrictEqual(now, then)) return
  const [a, b] = [fieldsOf(now), fieldsOf(then)]
  if (a === undefined || b === undefined || isDeepStrictEqual(a, b))
    yield `${field}: ${shown(now)} → ${shown(then)}`
  else
    for (const key of new Set([...a.keys(), ...b.keys()]))
      yield* differencesOf(`${field}.${escapeText(key, 60)}`, a.get(key), b.get(key))
}

function fieldsOf(value: unknown): Map<string, unknown> | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  return new Map(Object.entries(value).filter(([, field]) => field !== undefined))
}

function shown(value: unknown): string {
  return value === undefined ? 'nothing' : JSON.stringify(plain(value))
}
