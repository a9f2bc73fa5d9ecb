// Parses the operators of a search: -word, OR, tag: and path:.
import { Fault } from 'troupe'

/** Syntax of other note apps, which would give wrong results if it were read as words. */
const unsupported =
  /(?<=^|[\s(-])(?:(?:file|line|block|section|content|task(?:-todo|-done)?|(?:match|ignore)-case):|\[[^[\]:]+:[^[\]]*\])|\([^()]* OR [^()]*\)/

export interface Term {
  readonly kind: 'words' | 'tag' | 'path'
  /** For words, as they were typed, with any quotation marks. */
  readonly value: string
  readonly isExcluded: boolean
  /** It ends the query, so the user may still be typing it. */
  readonly isLast: boolean
}

/** Returns the alternatives that OR separates. A note matches one if it satisfies all of its terms. Throws `query-invalid`. */
export function parseSearch(query: string): Term[][] {
  const text = query.replace(/[“”„«»]/g, '"')
  const [found] = unsupported.exec(text.replace(/"[^"]*"?/g, '""')) ?? []
  if (found !== undefined)
    throw new Fault('query-invalid', `Cannot search for "${found}": that operator is not supported`, {
      hint: 'Use words, -word, OR, tag: and path:, or put it in quotation marks to search for the text.',
    })
  const alternatives: Term[][] = [[]]
  for (const match of text.matchAll(/(-(?=[^\s-]))?(?:(tag|path):)?("[^"]*"?|[^\s"]+|(?<=:))/gi)) {
    const [whole, minus, operator, value = ''] = match
    const kind = (operator?.toLowerCase() ?? 'words') as Term['kind']
    const isLast = match.index + whole.length === text.trimEnd().length
    if (whole === 'OR') alternatives.push([])
    else if (value !== '') {
      const bare = kind === 'words' ? value : value.replaceAll('"', '')
      alternatives.at(-1)?.push({ kind, value: bare, isExcluded: minus !== undefined, isLast })
    }
  }
  return alternatives.filter((terms) => terms.length > 0)
}
