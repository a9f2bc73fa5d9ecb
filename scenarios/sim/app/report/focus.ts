// What a failure is about, which decides the order of the possible causes and the lines of the first screen.
import type { Recording } from './recording.ts'

export interface Focus {
  /** The actors that the failure names and their receivers, or else those that the check has asked or whose key it names. */
  readonly actors: ReadonlySet<string>
  /** A failed assertion usually follows the request whose reply it checks. */
  readonly lastAsked: string | undefined
  /** The strings in which an assertion's values differ, such as `run7`, and the keys of actors that it names. */
  readonly names: ReadonlySet<string>
}

export function focusOf(flaws: readonly string[], { sent, handled }: Recording): Focus {
  const lines = flaws.flatMap((flaw) => flaw.split('\n')).filter((line) => !/^\s+at /.test(line))
  const differing = lines.filter((line) => /^[+-] /.test(line) && line !== '+ actual - expected')
  const words = new Set(lines.flatMap((line) => line.split(/[\s:"',]+/)))
  const paths = [...new Set(handled.map(({ to }) => to))].filter((path) => path.includes('/'))
  const keyed = paths.filter((path) => words.has(keyOf(path)))
  const names = new Set(
    differing.length === 0
      ? keyed.map(keyOf)
      : differing.flatMap((line) => Array.from(line.matchAll(/'([\w-]{2,})'/g), ([, name = '']) => name)),
  )
  const named = paths.filter((path) => words.has(path))
  const theirs = sent.filter(({ from, kind }) => kind !== 'call' && named.includes(from)).map(({ to }) => to)
  if (named.length > 0) return { actors: new Set([...named, ...theirs]), lastAsked: undefined, names }
  const asked = sent.filter(({ isFromCheck, to }) => isFromCheck && to !== '').map(({ to }) => to)
  return { actors: new Set([...asked, ...keyed]), lastAsked: asked.at(-1), names }
}

/** A short or numeric key would match unrelated words of a failure. */
function keyOf(path: string): string {
  return /\/(\D.{2,})$/.exec(path)?.[1] ?? '/'
}

export function mentions({ names }: Focus, text: string): boolean {
  return names.size > 0 && text.split(/[^\w-]+/).some((word) => names.has(word))
}
