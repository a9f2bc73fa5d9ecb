// Documents, queries and results of a search index, and their validation.
import { Fault } from 'troupe'
import * as v from 'valibot'
import { parse, string, whole } from '../shared/schemas.ts'

/** The longest searchable document, in characters. */
const searchDocumentLengthMax = 16_000_000
/** The longest search query, in characters. A longer one is refused. */
const searchQueryLengthMax = 4_096
/** The highest sum of a search's offset and limit. A higher one is refused. */
const searchResultsMax = 10_000

export interface SearchDocument<Data = unknown> {
  readonly id: string
  readonly text: string
  /** Matches in the title rank higher. */
  readonly title?: string | undefined
  /** A tenant, project or type that searches can be restricted to. IDs are unique across scopes. */
  readonly scope?: string | undefined
  /** JSON that is returned with hits and is not searched. */
  readonly data?: Data
}

export interface SearchOptions {
  /** Default 10. */
  readonly limit?: number | undefined
  readonly offset?: number | undefined
  /** Default: all scopes. */
  readonly scope?: string | undefined
  /** Keeps only the documents whose ID passes, before the limit applies. */
  readonly filter?: ((id: string) => boolean) | undefined
  /** Default `hybrid`, which is full text alone without an embedder. */
  readonly mode?: 'hybrid' | 'text' | 'vector' | undefined
  /** Whether a full-text hit needs all words (the default) or any. Use `any` to find similar documents. */
  readonly match?: 'all' | 'any' | undefined
  /** Treat the last word as a prefix. */
  readonly prefix?: boolean | undefined
  /** Gives the tokens that also match an unquoted word. One that ends with `*` is a prefix. @internal */
  readonly formsOf?: ((word: string) => readonly string[]) | undefined
  /** The lowest cosine similarity of a vector hit. Default 0.2. */
  readonly similarityMin?: number | undefined
  readonly signal?: AbortSignal | undefined
}

export interface SearchHit<Data = unknown> {
  readonly id: string
  readonly title: string
  /** Plain text, without markup for matches. */
  readonly snippet: string
  /** Higher is better. Comparable only within one search. */
  readonly score: number
  /** The cosine similarity of the closest chunk, if the vector search found the document. */
  readonly similarity: number | undefined
  readonly data: Data
}

const field = string(searchDocumentLengthMax)
const documentSchema = v.object({
  id: field,
  text: field,
  title: v.optional(field),
  scope: v.optional(field),
})
const count = whole(0, searchResultsMax)
const querySchema = v.object({
  query: string(searchQueryLengthMax),
  limit: count,
  offset: count,
  'offset + limit': count,
})

export function checkDocument(document: SearchDocument): void {
  parse(documentSchema, document, ([name], problem) => {
    throw new Fault('document-invalid', `Cannot index "${document.id}": its ${name} ${problem}`, {
      hint: `Pass a string of up to ${searchDocumentLengthMax} characters.`,
    })
  })
}

/** Validates a search and returns the range of results that it asks for. Throws `query-invalid`. */
export function checkQuery(
  query: string,
  { limit = 10, offset = 0 }: SearchOptions,
): { start: number; end: number } {
  parse(querySchema, { query, limit, offset, 'offset + limit': offset + limit }, ([name], problem) => {
    throw new Fault(
      'query-invalid',
      `Cannot return ${limit} results from offset ${offset}: ${name} ${problem}`,
      {
        hint: 'Shorten the query, or ask for fewer results.',
      },
    )
  })
  return { start: offset, end: offset + limit }
}
