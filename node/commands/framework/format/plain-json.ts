// Turns tagged JSON into the plain JSON that people read, and that other programs expect.

/** A date becomes its text, a Set a list, and a Map an object. A big integer stays exact, as text if it must. */
export function plainJson(json: unknown): unknown {
  if (typeof json !== 'object' || json === null) return json
  if (Array.isArray(json)) return json.map(plainJson)
  const entries: [string, unknown][] = Object.entries(json)
  const [[tag, content] = ['', undefined]] = entries
  switch (tag) {
    case '$undefined':
      return null
    case '$bigint':
      return Number.isSafeInteger(Number(content)) ? Number(content) : content
    case '$date':
    case '$number':
    case '$bytes':
    case '$ref':
    case '$set':
      return plainJson(content)
    // A JSON column is tagged already, so its tags arrive as records.
    case '$record':
      return plainJson(Object.fromEntries(pairsOf(content)))
    case '$map': {
      const pairs = pairsOf(content)
      return pairs.every(([key]) => typeof key !== 'object') ? Object.fromEntries(pairs) : pairs
    }
    default:
      return Object.fromEntries(entries.map(([key, member]) => [key, plainJson(member)]))
  }
}

function pairsOf(content: unknown): [string, unknown][] {
  return Array.isArray(content) ? (plainJson(content) as [string, unknown][]) : []
}
