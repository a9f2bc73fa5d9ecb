// The durable singleton that orders entries. It keeps the newest leaves, one hash for each recent tile, and one for each
// group of older tiles.
import { defineActor } from 'troupe'
import type { Self } from 'troupe'
import { rootOfLeaves, hasher } from './crypto.ts'
import { idOf, leafOf } from './entry.ts'
import { tile, tileSize, groupSize } from './tile.ts'
import { rootOf } from './verify/merkle.ts'

/** The ledger deduplicates at least this many of the latest entry IDs. */
const ledgerIdsMin = 5_000
const groupsAtOnce = 8
const writersKept = 1_000

export const logPath = 'ledger/log'

interface LogState {
  /** Each stands for `tileSize` tiles, whose roots are stored like the leaves of a tile. */
  groupRoots?: readonly string[]
  readonly tileRoots: string[]
  readonly tail: string[]
  readonly ids: Map<string, number>
  /** Each writer's last batch, so that a retry gets the same answer. */
  readonly writers: Map<string, { sequence: number; indexes: number[] }>
}

export type LogContents = Pick<LogState, 'groupRoots' | 'tileRoots' | 'tail'>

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
    grouped(state, roots: string[]) {
      state.groupRoots = [...(state.groupRoots ?? []), ...roots]
      state.tileRoots.splice(0, roots.length * tileSize)
    },
  },
  outputGate: true,
  snapshots: { deletesEvents: true },
  internal: ['append', 'contents'],
  on: {
    async append(self, batch: string): Promise<number[]> {
      const [writer = '', sequence] = batch.split('\n', 2)
      const last = writer === '' ? undefined : self.state.writers.get(writer)
      if (last !== undefined && last.sequence >= Number(sequence)) return last.indexes
      if (hasWholeGroup(self)) void self.persist('grouped', await storeGroups(self))
      if (self.state.tail.length < tileSize) void self.persist('appended', batch)
      else {
        // The tile is durable before its leaves are dropped here. A batch has at most one tile's worth of entries.
        const leaves = self.state.tail.slice(0, tileSize)
        const root = rootOfLeaves(leaves)
        await storeTile(self, root, leaves)
        void self.persistAll([
          ['archived', root],
          ['appended', batch],
        ])
      }
      return self.state.writers.get(writer)?.indexes ?? []
    },

    async contents(self): Promise<LogContents> {
      if (hasWholeGroup(self)) void self.persist('grouped', await storeGroups(self))
      const { groupRoots = [], tileRoots, tail } = self.state
      return { groupRoots, tileRoots: [...tileRoots], tail: [...tail] }
    },

    size: (self) => sizeOf(self.state),
  },
})

export function sizeOf({ groupRoots = [], tileRoots, tail }: LogContents): number {
  return groupRoots.length * groupSize + tileRoots.length * tileSize + tail.length
}

type LogSelf = Pick<Self<LogState>, 'state' | 'entity'>

function hasWholeGroup({ state }: LogSelf): boolean {
  return state.tileRoots.length >= tileSize
}

/** A ledger of an earlier release has many groups to store. Doing so again after a crash is harmless. */
async function storeGroups(self: LogSelf): Promise<string[]> {
  const roots: string[] = []
  const stores: Promise<void>[] = []
  for (let end = tileSize; end <= self.state.tileRoots.length; end += tileSize) {
    const tileRoots = self.state.tileRoots.slice(end - tileSize, end)
    const root = rootOf(hasher, tileRoots)
    roots.push(root)
    if (stores.push(storeTile(self, root, tileRoots)) === groupsAtOnce) await Promise.all(stores.splice(0))
  }
  await Promise.all(stores)
  return roots
}

function storeTile(self: LogSelf, root: string, lines: readonly string[]): Promise<void> {
  return self.entity(tile, root).ask('store', lines.join('\n'))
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
