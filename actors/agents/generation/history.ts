// A project's recent requests, and a search index over its approved pipelines.
import { appSettings, defineActor } from 'troupe'
import { createEmbedder, openSearchIndex } from 'troupe/search'
import type { AgentsConfig } from '../config.ts'

/** Approved pipelines that the agents remember per project. */
const rememberedPipelinesMax = 500
const recentCount = 30

interface Example {
  readonly id: string
  readonly request: string
  readonly sql: string
}

const documentOf = ({ id, request }: Example) => ({ id, text: request })

/** Keyed by project. The index is in memory and is rebuilt from the state. */
export const history = defineActor('agents-history', {
  state: () => ({ recent: [] as string[], examples: [] as Example[] }),
  events: {
    requested: (state, id: string) => ({ ...state, recent: [id, ...state.recent].slice(0, recentCount) }),
    approved: (state, example: Example) => ({
      ...state,
      examples: [example, ...state.examples].slice(0, rememberedPipelinesMax),
    }),
  },
  resources: {
    async index(self) {
      const index = await openSearchIndex({
        embedder: createEmbedder(appSettings<AgentsConfig>(self, 'agents').config.embedder),
      })
      index.putAll(self.state.examples.map(documentOf))
      return index
    },
  },
  on: {
    recent: (self): string[] => self.state.recent,
    async add(self, id: string): Promise<void> {
      if (!self.state.recent.includes(id)) await self.persist('requested', id)
    },
    async learn(self, example: Example): Promise<void> {
      if (self.state.examples.some(({ id }) => id === example.id)) return
      const evicted = self.state.examples[rememberedPipelinesMax - 1]
      await self.persist('approved', example)
      if (evicted) self.resources.index.remove(evicted.id)
      self.resources.index.put(documentOf(example))
    },
    async recall(self, request: string): Promise<Example[]> {
      const { index } = self.resources
      await index.embedPending()
      const query = (request.match(/[\p{L}\p{N}]+/gu) ?? []).slice(0, 24).join(' ').slice(0, 300)
      const hits = await index.search(query, { limit: 3, match: 'any' })
      return hits.flatMap((hit) => self.state.examples.find(({ id }) => id === hit.id) ?? [])
    },
  },
  readOnly: ['recall'],
})
