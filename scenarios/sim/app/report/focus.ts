// What a failure is about, which decides the order of the possible causes and the lines of the first screen.
import { typeOf } from './causes/suspicion.ts'
import type { Change } from './fields.ts'
import type { Handled, Recording, Sent } from './recording.ts'

const commonValues: ReadonlySet<string> = new Set(['0', '1', '2', 'true', 'false', 'null'])

export interface Focus {
  /** The actors that the failure names and their receivers, or else those that the check has asked or whose key it names. */
  readonly actors: ReadonlySet<string>
  /** The actors that it names, or else those that the check has asked last: an assertion usually follows its requests. */
  readonly subjects: ReadonlySet<string>
  /** The strings in which an assertion's values differ, such as `run7`, or else the keys and values that it names. */
  readonly names: ReadonlySet<string>
  /** The message whose reply has the values that the assertion has found. */
  readonly source: Handled | undefined
  /** The properties in which they differ. */
  readonly fields: ReadonlySet<string>
  /** The values that an assertion has found and expected instead, as `inspect` prints them. */
  readonly actual: ReadonlySet<string>
  readonly expected: ReadonlySet<string>
  /** By how much the number that it has found exceeds the expected number. */
  readonly excess: number | undefined
}

export function focusOf(flaws: readonly string[], { sent, handled, failure }: Recording): Focus {
  const { differences = [] } = failure ?? {}
  const lines = flaws.flatMap((flaw) => flaw.split('\n')).filter((line) => !/^\s+at /.test(line))
  // The other lines are an assertion's own print of its values.
  const text = lines.filter((line) => !/^[\s+-]/.test(line)).join(' ')
  const words = new Set(lines.flatMap((line) => line.split(/[\s:"',]+/)))
  const prose = new Set(text.split(/[^\w-]+/))
  const paths = [...new Set(handled.map(({ to }) => to))].filter((path) => path.includes('/'))
  // A short or numeric key, or a plain word in a payload, would match unrelated words of a failure.
  const keys = paths.map(keyOf).filter((key) => key.length > 2 && /\D/.test(key))
  const ids = handled.flatMap(({ payload }) => [...payload.values()].flatMap(namesIn)).filter(isId)
  const names = new Set([
    ...differences
      .flatMap(({ before = '', after = '' }) => namesIn(`${before} ${after}`))
      .filter((word) => word.length > 1),
    ...[...keys, ...ids].filter((word) => prose.has(word)),
    ...differences.flatMap(({ field }) => field.split(/[^\w-]+/)).filter((word) => keys.includes(word)),
  ])
  const details = {
    names,
    fields: new Set(differences.flatMap(({ field }) => /\w+$/.exec(field) ?? [])),
    ...valuesOf(differences),
  }
  const named = paths.filter((path) => words.has(path))
  const theirs = sent.filter(({ from, kind }) => kind !== 'call' && named.includes(from)).map(({ to }) => to)
  if (named.length > 0)
    return { ...details, source: undefined, actors: new Set([...named, ...theirs]), subjects: new Set(named) }
  const asked = sent.filter(({ isFromCheck, to }) => isFromCheck && to !== '').map(({ to }) => to)
  const keyed = paths.filter(
    (path) => names.has(keyOf(path)) || `${text} `.includes(` ${typeOf(path)} ${keyOf(path)} `),
  )
  const askedLast = asked.slice(
    asked.findLastIndex((path) => typeOf(path) !== typeOf(asked.at(-1) ?? '')) + 1,
  )
  const source = sourceOf(details.actual, handled, failure?.part === 'check')
  const telling = details.actual.difference(details.expected).difference(commonValues)
  const repliers = handled
    .filter((one) => one.sent?.isFromCheck === true && !telling.isDisjointFrom(one.replyValues))
    .map(({ to }) => to)
  const read =
    [repliers.filter((path) => askedLast.includes(path)), source ? [source.to] : []].find(
      (some) => some.length > 0,
    ) ?? askedLast
  return {
    ...details,
    source,
    actors: new Set([...asked, ...keyed, ...read]),
    subjects: new Set(keyed.length > 0 ? keyed : read),
  }
}

/** The check's last request or, if the workload has failed, any of its requests. A common value could come from anywhere. */
function sourceOf(
  actual: Focus['actual'],
  handled: readonly Handled[],
  isInCheck: boolean,
): Handled | undefined {
  if (actual.isSubsetOf(commonValues)) return undefined
  const candidates = isInCheck
    ? handled.filter(({ sent }) => sent?.isFromCheck === true).slice(-1)
    : handled.filter(({ sent }) => sent?.isFromTest === true || sent?.command !== undefined)
  return candidates.findLast(({ replyValues }) => actual.isSubsetOf(replyValues))
}

function keyOf(path: string): string {
  return path.slice(path.indexOf('/') + 1)
}

export function isId(word: string): boolean {
  return /\d/.test(word) && /[a-z]/i.test(word)
}

function valuesOf(differences: readonly Change[]): Pick<Focus, 'actual' | 'expected' | 'excess'> {
  const actual = differences.flatMap(({ after }) => after ?? [])
  const expected = differences.flatMap(({ before }) => before ?? [])
  const [found = NaN, wanted = NaN] = [actual, expected].map((values) =>
    values.map(Number).find(Number.isFinite),
  )
  return { actual: new Set(actual), expected: new Set(expected), excess: found - wanted || undefined }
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
