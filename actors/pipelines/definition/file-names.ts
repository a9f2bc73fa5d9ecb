// What the names of files say about their series. Pages use this too.

/** A year, a month or a day, with its time if it has one. */
const dated = /\d{4}([-_. T]?\d)*|\d\d?([-_.]\d+)+/
/** A month or day that can be told from a number before it, as in `store1042_2026-03-01`. */
const calendarDate =
  /(?<!\d)(\d\d?([-_.])\d\d?\2(19|20)\d\d|(19|20)\d\d[-_.]?(0[1-9]|1[0-2])(\d\d)*)(?!\d)([-_. T]?\d)*/

/** The `fileColumn` of a generated series. */
export const generatedFileColumn = '_file'

const listedNames = 8

export const stemOf = (name: string): string => name.replace(/\.\w+(\.gz)?$/i, '')

/** The pattern for "this file and later ones like it", such as `sales_[0-9]*.csv`. */
export function seriesPattern(path: string): string {
  const nameStart = path.lastIndexOf('/') + 1
  const stem = stemOf(path.slice(nameStart))
  const literal = stem.replaceAll(/[[\]{}()*\\]/g, '?')
  const variable = [calendarDate, dated].find((form) => form.test(literal)) ?? /\d+/
  const pattern = literal.replace(variable, '[0-9]*').replace(/\*?$/, '*')
  return path.slice(0, nameStart) + pattern + path.slice(nameStart + stem.length)
}

export const hasDateInName = (path: string): boolean => dated.test(stemOf(path.replace(/.*\//, '')))

/** For patterns with `*`, `?` and `[0-9]`. */
export function fitsPattern(name: string, pattern: string): boolean {
  const wildcards: Record<string, string> = { '*': '.*', '?': '.', '[0-9]': '\\d' }
  const source = pattern.replaceAll(/\[0-9\]|[$()*+.?[\\\]^{|}]/g, (mark) => wildcards[mark] ?? `\\${mark}`)
  return new RegExp(`^${source}$`).test(name)
}

/** Fits into one line of a warning. */
export function fileList(names: readonly string[]): string {
  return names.length > listedNames
    ? `${names.length} files, such as ${names.slice(0, listedNames).join(', ')}`
    : names.join(', ')
}

function wordsOf(name: string): string[] {
  const words =
    stemOf(name)
      .replace(/ ?\(\d{1,3}\)$/, '')
      .toLowerCase()
      .match(/\d+|\p{L}+/gu) ?? []
  return words.map((word) => word.replace(/^0+(?=\d)/, ''))
}

const copySuffix =
  /( ?\(\d{1,3}\)|([\s\p{Pd}_]+|\s?[^\p{L}\d]|(?<=\d))(copy|copie|c[oó]pia|kopie|kopia|копия)\P{L}*)$/iu

/** As a browser names a second download, and a file manager a copy. */
export const isNamedAsCopy = (name: string): boolean => copySuffix.test(stemOf(name))

/** The likely names of a file's original and of its other copies. */
export function relativesOf(name: string): string[] {
  const stem = stemOf(name)
  const original = stem.replace(copySuffix, '')
  const number = Number(/\((\d+)\)$/.exec(stem)?.[1] ?? 0)
  const suffixes = new Set(['', ' (1)', '(1)', ` (${Math.max(1, number - 1)})`, ' - Copy', ' copy'])
  return [...suffixes]
    .map((suffix) => original + suffix + name.slice(stem.length))
    .filter((each) => each !== name)
}

/** Gives `x_16`, `x_16 (1)` and `x_16 - Copy` one period, and `x_17` another. */
export function periodsAmong(names: readonly string[]): (name: string) => string {
  const all = new Set(names.map((name) => wordsOf(name).join(' ')))
  return (name) => {
    const words = wordsOf(name)
    // A number after another file's name, or a word after a name without a number, begins a period of its own.
    const suffixStart = words.findIndex((word, index) => {
      const start = words.slice(0, index).join(' ')
      return !/\d/.test(word) && /\d/.test(start) && all.has(start)
    })
    return (suffixStart < 0 ? words : words.slice(0, suffixStart)).join(' ')
  }
}
