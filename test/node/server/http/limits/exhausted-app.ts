// An app with large states, a handler that leaks, and an actor whose state exists only in memory.
import { defineActor, defineApp, defineEntity, defineRead } from 'troupe'
import { threadId } from 'node:worker_threads'
import { z } from 'zod'

const leaked: number[][] = []

export const note = defineEntity('note', {
  state: () => ({ text: '' }),
  readOnly: ['text'],
  on: {
    save: ({ state }, bytes: number) => void (state.text = crypto.randomUUID().repeat(bytes / 36)),
    text: ({ state }) => state.text,
  },
})

export const counter = defineEntity('counter', {
  state: () => ({ count: 0 }),
  on: { add: ({ state }) => ++state.count, count: ({ state }) => state.count },
})

export const page = defineEntity('page', {
  state: () => ({}),
  on: {
    /** Leaks 8 MiB at a time up to `headStartMiB`, and then 1 MiB, so that even a busy node notices it before the limit. */
    render(_, headStartMiB: number) {
      const mib = leaked.length < headStartMiB ? 8 : 1
      for (let left = mib; left > 0; left--) leaked.push(Array.from({ length: 131_072 }, () => 0.5))
    },
  },
})

export const ticker = defineActor('ticker', {
  state: () => ({ ticks: 0 }),
  on: { tick: ({ state }) => ({ ticks: ++state.ticks, threadId }) },
})

const lengths = defineRead({
  name: 'lengths',
  role: 'user',
  input: z.object({ keys: z.array(z.string()) }),
  run: ({ keys }, { get }) => Promise.all(keys.map(async (key) => (await get(note, key))?.text.length)),
})

const report = defineRead({ name: 'report', role: 'user', run: () => crypto.randomUUID().repeat(30_000) })

export const app = defineApp({
  name: 'exhausted',
  entities: [note, counter, page, ticker],
  commands: [lengths, report],
})
