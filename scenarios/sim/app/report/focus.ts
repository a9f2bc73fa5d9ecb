// What a failure is about: its values, the ids that it names, and its subject.
import { comparisonOf } from './assertion.ts'
import { keyOf, typeOf } from './causes/suspicion.ts'
import { readsOf, subjectOf } from './subject.ts'
import type { Comparison } from './assertion.ts'
import type { Handled, Recording, Sent } from './recording.ts'
import type { Subject } from './subject.ts'

export interface Focus extends Comparison {
  readonly subject: Subject
  /** The subject, and the other actors that the check has asked. */
  readonly actors: ReadonlySet<string>
  /** The ids and keys in which an assertion's values differ, such as `run7`, or that its message names. */
  readonly names: ReadonlySet<string>
}

export function focusOf(flaws: readonly string[], recording: Recording): Focus {
  const { handled, failure } = recording
  const comparison = comparisonOf(failure)
  const { found, missing } = comparison
  const lines = flaws.flatMap((flaw) => flaw.split('\n')).filter((line) => !/^\s+at /.test(line))
  // The other lines are an assertion's own print of its values.
  const text = lines.filter((line) => !/^[\s+-]/.test(line)).join(' ')
  const words = new Set(lines.flatMap((line) => line.split(/[\s:"',]+/)))
  const paths = [...new Set(handled.map(({ to }) => to))].filter((path) => path.includes('/'))
  // A short or numeric key, or a plain word in a payload, would match unrelated words of a failure.
  const keys = new Set(paths.map(keyOf).filter((key) => key.length > 2 && /\D/.test(key)))
  const ids = new Set(handled.flatMap(({ payload }) => [...payload.values()].flatMap(namesIn)).filter(isId))
  // A message may print the values too, and those that are right say nothing about the failure.
  const compared = new Set([...comparison.all, ...missing].flatMap(namesIn))
  const stated = [
    ...text.split(/[^\w-]+/).filter((word) => (keys.has(word) || ids.has(word)) && !compared.has(word)),
    ...(failure?.differences ?? [])
      .flatMap(({ field }) => field.split(/[^\w-]+/))
      .filter((word) => keys.has(word)),
  ]
  const namesOf = (values: ReadonlySet<string>): string[] =>
    [...values].flatMap(namesIn).filter((word) => isId(word) || keys.has(word))
  const present = new Set([...stated, ...namesOf(found)])
  // The test may have failed with an entity's refusal.
  const refusal = handled.findLast((one) => one.outcome === 'refused' && text.includes(`Fault: ${one.reply}`))
  const byPath = paths.filter((path) => words.has(path) || path === refusal?.to)
  const byKey = paths.filter(
    (path) => present.has(keyOf(path)) || `${text} `.includes(` ${typeOf(path)} ${keyOf(path)} `),
  )
  const subject = subjectOf(recording, comparison, byPath.length > 0 ? byPath : byKey)
  const asked = failure?.part === 'check' ? readsOf(recording).map(({ to }) => to) : []
  return {
    ...comparison,
    subject,
    actors: new Set([...subject.entities, ...asked]),
    names: new Set([...present, ...namesOf(missing)]),
  }
}

export function isId(word: string): boolean {
  return /\d/.test(word) && /[a-z]/i.test(word)
}

/** The words in the strings and the keys of a text. The name of a message or property is none. */
function namesIn(text: string): string[] {
  return (text.match(/'[^']*'|"[^"]*"|(?<=\w)\/[\w-]+/g) ?? []).flatMap((part) => part.match(/[\w-]+/g) ?? [])
}

/** A key such as `run7-letter` is derived from `run7`. */
export function mentions({ names }: Focus, text: string): boolean {
  const isNamed = (word: string): boolean => names.has(word) || names.has(/^\w*\d(?=-)/.exec(word)?.[0] ?? '')
  return names.size > 0 && namesIn(text).some(isNamed)
}

/** Whether a message has a named value in its payload, or a named key as its sender or receiver. */
export function carries(focus: Focus, { to, from, payload }: Sent | Handled): boolean {
  return focus.names.size > 0 && [to, from ?? '', ...payload.values()].some((text) => mentions(focus, text))
}
