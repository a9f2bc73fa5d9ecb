// Finds the earlier incidents and runbooks that resemble a problem. The index is rebuilt from the store on demand.
import { createEmbedder, openSearchIndex } from 'troupe/search'
import { errorText } from '../../shared/values.ts'
import type { SearchDocument, SearchIndex } from 'troupe/search'
import type { FindingKind } from '../finding.ts'
import type { Incident } from '../incident.ts'
import type { Service } from '../service.ts'

export interface Citation {
  /** `incident:ID` or `runbook:NAME`. */
  readonly id: string
  readonly title: string
  readonly excerpt: string
}

interface Library {
  readonly index: SearchIndex
  ids: Set<string>
}

/** The words that people use for each symptom, so that full-text search finds their runbooks. */
const synonyms: Partial<Record<FindingKind, string>> = {
  leak: 'memory leaks leaking heap',
  'heap-growth': 'memory leak leaks',
  stuck: 'hang hangs deadlock timeout',
  'crash-loop': 'crashes crashing restarts',
  errors: 'error failing failures',
  'service-errors': 'error failing failures outage dependency',
  backlog: 'mailbox queue overload',
  'pool-overload': 'backlog queue workers',
}
const stopWords = /\b(a|an|and|are|do|does|for|how|i|in|is|it|my|of|on|the|to|what|when|why)\b/gi
const citationsPerScope = 3
const libraries = new WeakMap<Service, Promise<Library>>()

export function queryOf({ cause: { kind, subject, actor } }: Incident): string {
  return [kind, synonyms[kind], subject, actor?.definition].join(' ').replaceAll(/[-/@]/g, ' ')
}

export async function retrieve(service: Service, query: string, exceptId?: string): Promise<Citation[]> {
  const index = await updatedIndex(service)
  const words = query.replaceAll(stopWords, ' ')
  const citations: Citation[] = []
  for (const scope of ['runbook', 'incident']) {
    const options = { scope, match: 'any', limit: citationsPerScope + 1 } as const
    const hits = await index
      .embedPending()
      .then(() => index.search(words, options))
      .catch((error: unknown) => {
        service.warn('Searching without vectors', errorText(error))
        return index.searchText(words, options)
      })
    for (const { id, title, snippet, data } of hits
      .filter((hit) => hit.id !== exceptId)
      .slice(0, citationsPerScope))
      citations.push({ id, title, excerpt: typeof data === 'string' ? data : snippet })
  }
  return citations
}

async function updatedIndex(service: Service): Promise<SearchIndex> {
  const opening = libraries.get(service) ?? openLibrary(service)
  libraries.set(service, opening)
  const { ref } = service.store
  const [library, incidents, runbooks] = await Promise.all([
    opening,
    ref.ask('incidents'),
    ref.ask('runbooks'),
  ])
  const documents: SearchDocument[] = [
    ...incidents.filter(({ closedMs }) => closedMs !== undefined).map(documentOf),
    ...runbooks.map(({ name, title, text }) => ({
      id: `runbook:${name}`,
      scope: 'runbook',
      title,
      text,
      data: text.length <= 1_000 ? text.trim() : null,
    })),
  ]
  const { index } = library
  const ids = new Set(documents.map(({ id }) => id))
  for (const id of library.ids.difference(ids)) index.remove(id)
  index.putAll(documents.filter(({ id, text }) => index.get(id)?.text !== text))
  library.ids = ids
  return index
}

async function openLibrary({ config }: Service): Promise<Library> {
  return { index: await openSearchIndex({ embedder: createEmbedder(config.embedder) }), ids: new Set() }
}

function documentOf(incident: Incident): SearchDocument {
  const outcomes = incident.attempts.map(({ option, outcome }) => `${option.title}: ${outcome}.`)
  const data = outcomes.length === 0 ? 'It ended without an action.' : outcomes.join(' ')
  return {
    id: `incident:${incident.id}`,
    scope: 'incident',
    title: incident.cause.summary,
    text: `${queryOf(incident)}\n${data}`,
    data,
  }
}
