// The durable singleton that orders entries. It keeps the newest leaves and one hash for each older tile.
import { defineActor } from 'troupe'
import { unsigned } from 'troupe/identity'
import { rootOfLeaves } from './crypto.ts'
import { idOf, leafOf } from './entry.ts'
import { tile, tileSize } from './tile.ts'
import { sendText } from './older-nodes.ts'

/** The ledger deduplicates at least this many of the latest entry IDs. */
const ledgerIdsMin = 5_000
const writersKept = 1_000

export const logPath = 'ledger/log'

interface LogState {
  readonly tileRoots: string[]
  readonly tail: string[]
  readonly ids: Map<string, number>
  /** Each writer's last batch, so that a retry gets the same answer. */
  readonly writers: Map<string, { sequence: number; indexes: number[] }>
}

export type LogContents = Pick<LogState, 'tileRoots' | 'tail'>

export const log = defineActor('ledger-log', {
  state: (): LogState => ({ tileRoots: [], tail: [], ids: new Map(), writers: new Map() }),
  events: {
    /** A batch is lines of text: the writer's ID (or nothing), its sequence number, then the entries. */
    appended(state, batch: string) {
      const [writer = '', sequence, ...entries] = batch.split('\n')
      const indexes = entries.map((json) => addEntry(state, json))
      state.writers.delete(writer)
      state.writers.set(writer, { sequence: Number(sequence), indexes })
      dropOldest(state.writers, writersKept)
      dropOldest(state.ids, ledgerIdsMin)
    },
    archived(state, root: string) {
      state.tileRoots.push(root)
      state.tail.splice(0, tileSize)
    },
  },
  outputGate: true,
  snapshots: { deletesEvents: true },
  internal: ['append', 'contents'],
  on: {
    async append(self, request: string): Promise<number[]> {
      const batch = unsigned(request, String)
      const [writer = '', sequence] = batch.split('\n', 2)
      const last = writer === '' ? undefined : self.state.writers.get(writer)
      if (last !== undefined && last.sequence >= Number(sequence)) return last.indexes
      if (self.state.tail.length < tileSize) void self.persist('appended', batch)
      else {
        // The tile is durable before its leaves are dropped here. A batch has at most one tile's worth of entries.
        const leaves = self.state.tail.slice(0, tileSize)
        const root = rootOfLeaves(leaves)
        await sendText(self, `store ${root}`, leaves.join('\n'), (text) =>
          self.entity(tile, root).ask('store', text),
        )
        void self.persistAll([
          ['archived', root],
          ['appended', batch],
        ])
      }
      return self.state.writers.get(writer)?.indexes ?? []
    },

    contents(self): LogContents {
      return { tileRoots: [...self.state.tileRoots], tail: [...self.state.tail] }
    },

    size: (self) => sizeOf(self.state),
  },
})

export function sizeOf({ tileRoots, tail }: LogContents): number {
  return tileRoots.length * tileSize + tail.length
}

function addEntry(state: LogState, json: string): number {
  const id = idOf(json)
  const known = id === undefined ? undefined : state.ids.get(id)
  if (known !== undefined) return known
  const index = sizeOf(state)
  state.tail.push(leafOf(json, index))
  if (id !== undefined) state.ids.set(id, index)
  return index
}

/** Deletes in bulk, because finding a map's first key is slow after many deletions. */
function dropOldest(map: Map<string, unknown>, kept: number): void {
  if (map.size < kept * 1.25) return
  for (const key of map.keys().take(map.size - kept)) map.delete(key)
}
