// Searches the notes, with operators and as the user types.
import { checkSearch } from 'troupe/search'
import { fold } from '../../markup.ts'
import { parseSearch } from './search-query.ts'
import type { SearchHit, SearchOptions } from 'troupe/search'
import type { GraphIndex } from '../graph-index.ts'
import type { Term } from './search-query.ts'

const snippetLength = 200

export async function searchNotes(
  index: GraphIndex,
  query: string,
  options: SearchOptions,
): Promise<SearchHit[]> {
  const { start, end, filter } = checkSearch(query, options)
  const everyPage = { ...options, filter, offset: 0, limit: end }
  const rankings: SearchHit[][] = []
  for (const terms of parseSearch(query)) rankings.push(await searchAlternative(index, terms, everyPage))
  // Scores of different searches are not comparable, so the alternatives take turns.
  const ranked = rankings.flatMap((hits) => hits.map((hit, rank) => ({ hit, rank })))
  const hits = new Map<string, SearchHit>()
  for (const { hit } of ranked.toSorted((a, b) => a.rank - b.rank))
    if (!hits.has(hit.id)) hits.set(hit.id, hit)
  return [...hits.values()].slice(start, end)
}

async function searchAlternative(
  index: GraphIndex,
  terms: readonly Term[],
  given: SearchOptions & { limit: number },
): Promise<SearchHit[]> {
  const wanted = terms.filter(({ kind, isExcluded }) => kind === 'words' && !isExcluded)
  const tests = terms.filter((term) => !wanted.includes(term)).map((term) => testOf(index, term, given))
  if (given.filter !== undefined) tests.push(given.filter)
  const filter = (id: string): boolean => tests.every((passes) => passes(id))
  if (wanted.length === 0) return recentNotes(index, filter, given)
  const words = wanted.map(({ value }) => value).join(' ')
  const prefix = given.prefix === true && wanted.at(-1)?.isLast === true
  const options = { ...given, prefix, filter: tests.length > 0 ? filter : undefined }
  const hasForms = given.formsOf !== undefined && /\p{sc=Cyrl}/u.test(words)
  if (!(prefix || hasForms) || options.mode === 'vector') return index.search.search(words, options)
  // Notes with the words as they were typed come first, then those with other forms of the words.
  const exact = index.prefixes.searchText(words, { ...options, formsOf: undefined })
  if (exact.length === options.limit) return exact
  const ids = new Set(exact.map(({ id }) => id))
  return [...exact, ...(await index.search.search(words, options)).filter(({ id }) => !ids.has(id))]
}

function testOf(index: GraphIndex, term: Term, { prefix }: SearchOptions): (id: string) => boolean {
  const { kind, value, isExcluded, isLast } = term
  if (kind === 'path') return (id) => fold(id).includes(fold(value.replace(/\.md$/i, ''))) !== isExcluded
  const tag = fold(value.replace(/^#/, ''))
  // A tag includes those nested in it.
  const start = prefix === true && isLast && !isExcluded ? tag : `${tag}/`
  const ids = new Set(
    kind === 'words'
      ? index.search.matchingIds(value)
      : index.database.column<string>(
          `SELECT id FROM terms JOIN nodes ON key = node WHERE name = '' AND (value = ? OR value BETWEEN ? AND ?)`,
          tag,
          start,
          `${start}\u{10FFFF}`,
        ),
  )
  return (id) => ids.has(id) !== isExcluded
}

function recentNotes(
  index: GraphIndex,
  filter: (id: string) => boolean,
  { scope, limit }: SearchOptions & { limit: number },
): SearchHit[] {
  const sql = 'SELECT id FROM nodes WHERE +type = coalesce(?, type) ORDER BY version DESC'
  const ids = index.database.column<string>(sql, scope ?? null).values()
  return Array.from(ids.filter(filter).take(limit), (id) => {
    const { title = '', text = '' } = index.get(id) ?? {}
    const snippet = text.slice(0, snippetLength).toWellFormed().replace(/\s+/g, ' ').trim()
    return { id, title, snippet, score: 0, similarity: undefined, data: undefined }
  })
}
