// The durable singleton that stores the world's rows. Its revision fences out a coordinator that has been replaced.
import { defineActor } from 'troupe'
import { fail } from '../text.ts'

export const storePath = 'academy/store'

/** `TABLE:ID` and the row's JSON; null deletes the row. */
export type Change = readonly [key: string, json: string | null]

export const store = defineActor('academy-store', {
  version: 1,
  snapshots: { every: 1_000, deletesEvents: true },
  state: () => ({ revision: 0, rows: new Map<string, string>() }),
  events: {
    committed(state, changes: readonly Change[]) {
      state.revision += 1
      for (const [key, json] of changes) {
        if (json === null) state.rows.delete(key)
        else state.rows.set(key, json)
      }
    },
  },
  internal: true,
  on: {
    load: ({ state }) => ({ revision: state.revision, rows: [...state.rows] }),
    async commit(self, request: { revision: number; changes: readonly Change[] }) {
      const { revision, changes } = request
      if (revision !== self.state.revision)
        fail(
          'revision-conflict',
          `Cannot commit to revision ${revision}: the world is at ${self.state.revision}`,
          'Load it again.',
        )
      await self.persist('committed', changes)
    },
  },
})
