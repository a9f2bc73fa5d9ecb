// The durable singleton that stores the world's rows. Its revision fences out a coordinator that has been replaced.
import { defineActor } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { fail } from '../text.ts'
import type { Signed } from 'troupe/identity'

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
  resources: { key: () => ({ cached: undefined as ReturnType<typeof clusterKey> | undefined }) },
  on: {
    load(self, signed: Signed) {
      clusterKey(self).verify('academy load', signed)
      return { revision: self.state.revision, rows: [...self.state.rows] }
    },
    async commit(self, signed: Signed) {
      const key = (self.resources.key.cached ??= clusterKey(self))
      const { revision, changes } = JSON.parse(key.verify('academy commit', signed)) as {
        revision: number
        changes: Change[]
      }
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
