// Adds to each notation the SQL that converts its values.
import { localDigits, notations as patterns, nullWords } from 'troupe/tables'
import { instantType, quoteText } from './columns.ts'
import type { Notation as Pattern } from 'troupe/tables'

export interface Notation extends Pattern {
  /** SQL that rewrites a matching value so that it can be cast. */
  normalize(value: string): string
}

/** In order of preference. */
export const notations: readonly Notation[] = Array.from(patterns, (pattern) => ({
  ...pattern,
  normalize: (value: string) => normalize(pattern, value),
}))

/** Amounts with a plus or a currency sign. Only a declared type tells them from phone numbers and labels. */
export const declaredAmounts: readonly Notation[] = Array.from(['.', ','] as const, (decimal) => {
  const [digits, space, sign] = [localDigits(decimal), '[ \u00A0\u202F]?', '[-−+]']
  const amount = `(?:\\p{Sc}${space}${digits}|${digits}(?:${space}\\p{Sc})?)`
  const source = `^(?:${sign}?${amount}|\\p{Sc}${space}${sign}${digits}|${amount}-|\\(${amount}\\))$`
  const pattern: Pattern = {
    family: 'number',
    type: 'DECIMAL',
    decimal,
    isLocal: true,
    pattern: new RegExp(source, 'u'),
  }
  return { ...pattern, normalize: (value) => normalize(pattern, value) }
})

function normalize({ type, formats, isLocal, decimal }: Pattern, value: string): string {
  if (formats !== undefined)
    return `try_strptime(regexp_replace(${value}, '[-./, ]+', ' ', 'g'), [${formats.map(quoteText).join(', ')}])`
  if (type === instantType) return `regexp_replace(${value}, ' ([-+Z])', '\\1')`
  if (isLocal !== true) return value
  if (type === 'DOUBLE') return `replace(${value}, ',', '.')`
  return `(if(regexp_matches(${value}, '[-−(]'), '-', '') ||
    replace(regexp_replace(${value}, '[^0-9${decimal}]', '', 'g'), ',', '.'))`
}

export function trimmed(source: string): string {
  return `trim(${source}, ' \t\r\n\u00A0\u202F\u3000')`
}

/** DuckDB would turn `IN` into a join, which it evaluates for every row. */
export function isBlank(source: string, words: readonly string[] = nullWords): string {
  const pattern = quoteText(words.join('|').replaceAll('\\', '\\\\'))
  return `(${source} IS NULL OR regexp_full_match(${trimmed(source)}, ${pattern}))`
}
