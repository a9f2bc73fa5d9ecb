// Compares the code of functions across releases.
import { parse, tokenizer } from 'acorn'

const syntax = { ecmaVersion: 'latest', sourceType: 'module' } as const

/** A function's syntax tree, which has no comments, spaces, optional punctuation or style of quotes. */
export function withoutFormatting(text: string): string {
  const readings = [
    () => parse(`(${text})`, syntax),
    () => parse(`({${text}})`, syntax),
    () => Array.from(tokenizer(text, syntax), ({ start, end }) => text.slice(start, end)),
  ]
  for (const read of readings) {
    try {
      return JSON.stringify(read(), (key, value: unknown) =>
        key === 'start' || key === 'end' || key === 'raw' || typeof value === 'bigint' ? undefined : value,
      )
    } catch {
      // A method is no expression, and a bound function has no source.
    }
  }
  return text
}
