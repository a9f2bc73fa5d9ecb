// Reads text from SQLite whole. Node.js 24.7 cuts a result, and an argument of a function, at its first U+0000.

/** An SQL expression that has the value of `value`, except that such text becomes U+0001 followed by JSON. */
export function escaped(value: string): string {
  const needsEscape = `typeof(${value}) = 'text' AND (instr(${value}, char(0)) OR unicode(${value}) = 1)`
  // The concatenation keeps json_quote from taking the result of a JSON function for JSON.
  return `iif(${needsEscape}, char(1) || json_quote(${value} || ''), ${value})`
}

/** A list of `escaped` columns under their own names. */
export function escapedColumns(...names: string[]): string {
  return names.map((name) => `${escaped(name)} AS ${name}`).join(', ')
}

/** Restores the result of an `escaped` expression. */
export function unescaped<T>(value: T): T {
  return typeof value === 'string' && value.startsWith('\u0001') ? (JSON.parse(value.slice(1)) as T) : value
}

/** Escapes each column of a query's result. The query must have an OFFSET, which keeps its order and evaluates each value once. */
export function escapedResult(select: string, columnCount: number): string {
  const names = Array.from({ length: columnCount }, (_, index) => `c${index}`)
  return `WITH _troupe_result (${names.join()}) AS (${select}) SELECT ${names.map(escaped).join()} FROM _troupe_result`
}
