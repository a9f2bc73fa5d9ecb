// What the names of files say about their series. Pages use this too.

/** A year, a month or a day, with its time if it has one. */
const dated = /\d{4}([-_. T]?\d)*|\d\d?([-_.]\d+)+/

export const stemOf = (name: string): string => name.replace(/\.\w+(\.gz)?$/i, '')

/** The pattern for "this file and later ones like it", such as `sales_[0-9]*.csv`. */
export function seriesPattern(path: string): string {
  const nameStart = path.lastIndexOf('/') + 1
  const stem = stemOf(path.slice(nameStart))
  const literal = stem.replaceAll(/[[\]{}()*\\]/g, '?')
  const pattern = literal.replace(dated.test(literal) ? dated : /\d+/, '[0-9]*').replace(/\*?$/, '*')
  return path.slice(0, nameStart) + pattern + path.slice(nameStart + stem.length)
}

export const hasDateInName = (path: string): boolean => dated.test(stemOf(path.replace(/.*\//, '')))

/** For patterns with `*`, `?` and `[0-9]`. */
export function fitsPattern(name: string, pattern: string): boolean {
  const wildcards: Record<string, string> = { '*': '.*', '?': '.', '[0-9]': '\\d' }
  const source = pattern.replaceAll(/\[0-9\]|[$()*+.?[\\\]^{|}]/g, (mark) => wildcards[mark] ?? `\\${mark}`)
  return new RegExp(`^${source}$`).test(name)
}
