// Documents, queries and results of a search index, and their validation.
import { Fault } from 'troupe'
import * as v from 'valibot'
import { choice, finite, flag, object, parse, string, whole } from '../shared/schemas.ts'
import type { Schema } from '../shared/schemas.ts'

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
const optionEntries: Record<keyof SearchOptions, Schema<unknown>> = {
  limit: v.optional(count),
  offset: v.optional(count),
  scope: v.optional(field),
  filter: v.optional(v.function('must be a function')),
  mode: v.optional(choice(['hybrid', 'text', 'vector'])),
  match: v.optional(choice(['all', 'any'])),
  prefix: v.optional(flag),
  formsOf: v.optional(v.unknown()),
  similarityMin: v.optional(finite),
  signal: v.optional(v.unknown()),
}
/** A misspelt `scope` or `filter` would widen the search to other users' documents. */
const optionsSchema = object(optionEntries)
const querySchema = v.object({ query: string(searchQueryLengthMax), 'offset + limit': count })

export function checkDocument(document: SearchDocument): void {
  parse(documentSchema, document, ([name], problem) => {
    throw new Fault('document-invalid', `Cannot index "${document.id}": its ${name} ${problem}`, {
      hint: `Pass a string of up to ${searchDocumentLengthMax} characters.`,
    })
  })
}

/** Validates a search. Returns the range of results that it asks for, and its filter. Throws `query-invalid`. */
export function checkQuery(
  query: string,
  options: SearchOptions,
): { start: number; end: number; filter: SearchOptions['filter'] } {
  parse(optionsSchema, options, refuse)
  const { limit = 10, offset = 0, filter } = options
  parse(querySchema, { query, 'offset + limit': offset + limit }, refuse)
  return { start: offset, end: offset + limit, filter: filter && ((id) => isKept(filter(id))) }
}

/** Taken as true, a promise would keep every document. */
function isKept(answer: unknown): boolean {
  return answer instanceof Promise ? refuse(['filter'], 'must not be asynchronous') : Boolean(answer)
}

function refuse([name = 'the options']: readonly (string | number)[], problem: string): never {
  throw new Fault('query-invalid', `Cannot search: ${name} ${problem}`, {
    hint: 'Correct the option, shorten the query, or ask for fewer results.',
  })
}
