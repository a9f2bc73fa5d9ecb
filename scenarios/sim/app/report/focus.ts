// What a failure is about, which decides the order of the possible causes and the lines of the first screen.
import { typeOf } from './causes/suspicion.ts'
import type { Handled, Recording, Sent } from './recording.ts'

export interface Focus {
  /** The actors that the failure names and their receivers, or else those that the check has asked or whose key it names. */
  readonly actors: ReadonlySet<string>
  /** The actors that it names, or else those that the check has asked last: an assertion usually follows its requests. */
  readonly subjects: ReadonlySet<string>
  /** The strings in which an assertion's values differ, such as `run7`, or else the keys and values that it names. */
  readonly names: ReadonlySet<string>
  /** The properties in which they differ. */
  readonly fields: ReadonlySet<string>
  /** By how much two numbers differ. */
  readonly amount: number | undefined
}

export function focusOf(flaws: readonly string[], { sent, handled }: Recording): Focus {
  const lines = flaws.flatMap((flaw) => flaw.split('\n')).filter((line) => !/^\s+at /.test(line))
  // The difference leaves a value unmarked that has only moved to another list.
  const differing = lines.filter(
    (line, index) => isMarked(line) || (isMarked(lines[index - 1]) && /[[{]$/.test(lines[index - 1] ?? '')),
  )
  const text = lines.filter((line) => !isMarked(line) && !/^\s/.test(line)).join(' ')
  const words = new Set(lines.flatMap((line) => line.split(/[\s:"',]+/)))
  const prose = new Set(text.split(/[^\w-]+/))
  const paths = [...new Set(handled.map(({ to }) => to))].filter((path) => path.includes('/'))
  // A short or numeric key, or a plain word in a payload, would match unrelated words of a failure.
  const keys = paths.map(keyOf).filter((key) => /^\D.{2,}/.test(key))
  const ids = handled.flatMap(({ text: payload }) => namesIn(payload)).filter((word) => /^\D+\d/.test(word))
  const names = new Set([
    ...differing.flatMap(namesIn).filter((word) => word.length > 1),
    ...(differing.length === 0 ? namesIn(text).filter((word) => ids.includes(word)) : []),
    ...[...keys, ...ids].filter((word) => prose.has(word)),
  ])
  const details = {
    names,
    fields: new Set(differing.flatMap((line) => /^[+-]\s+(\w+):/.exec(line)?.[1] ?? [])),
    amount: amountOf(lines, differing),
  }
  const named = paths.filter((path) => words.has(path))
  const theirs = sent.filter(({ from, kind }) => kind !== 'call' && named.includes(from)).map(({ to }) => to)
  if (named.length > 0)
    return { ...details, actors: new Set([...named, ...theirs]), subjects: new Set(named) }
  const asked = sent.filter(({ isFromCheck, to }) => isFromCheck && to !== '').map(({ to }) => to)
  const keyed = paths.filter(
    (path) => names.has(keyOf(path)) || `${text} `.includes(` ${typeOf(path)} ${keyOf(path)} `),
  )
  const askedLast = asked.slice(
    asked.findLastIndex((path) => typeOf(path) !== typeOf(asked.at(-1) ?? '')) + 1,
  )
  return {
    ...details,
    actors: new Set([...asked, ...keyed]),
    subjects: new Set(keyed.length > 0 ? keyed : askedLast),
  }
}

function keyOf(path: string): string {
  return path.slice(path.indexOf('/') + 1)
}

function amountOf(lines: readonly string[], differing: readonly string[]): number | undefined {
  const compared = /(-?[\d.]+) (?:!==?|to (?:be|equal)) (-?[\d.]+)/.exec(lines.join('\n'))?.slice(1)
  const marked = (sign: string): string | undefined =>
    differing
      .map((line) => (line.startsWith(sign) ? / (-?[\d.]+),?$/.exec(line)?.[1] : undefined))
      .find(Boolean)
  const [actual, expected] = compared ?? [marked('+'), marked('-')]
  return Math.abs(Number(actual) - Number(expected)) || undefined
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

function isMarked(line: string = ''): boolean {
  return /^[+-] /.test(line) && line !== '+ actual - expected'
}
