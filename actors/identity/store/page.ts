// A durable child of the store that holds a part of its older records, so that no snapshot has to hold them all.
import { Fault, defineActor } from 'troupe'

/** The encrypted records in the identity store itself, and in each of its 64 pages, in bytes. */
const identityBytesMax = 12 * 1024 * 1024
const recordOverheadBytes = 64

/** A record's ID and ciphertext; null deletes it. */
export type StoredChange = readonly [id: string, encrypted: string | null]

export interface RecordSet {
  bytes: number
  readonly records: Map<string, string>
}

export interface PageContents {
  /** The store's version when it last wrote to the page. */
  readonly version: number
  readonly changes: readonly StoredChange[]
}

interface Merge extends PageContents {
  /** The store does not use the page yet, so any records in it remain from an interrupted move or a discarded key. */
  readonly isFirst: boolean
}

export const page = defineActor('identity-page', {
  state: () => ({ version: 0, bytes: 0, records: new Map<string, string>() }),
  events: {
    merged(state, { version, changes, isFirst }: Merge) {
      if (isFirst) Object.assign(state, { bytes: 0, records: new Map() })
      applyChanges(state, changes)
      state.version = version
    },
  },
  snapshots: { every: 100, deletesEvents: true },
  internal: true,
  on: {
    async merge(self, merge: Merge): Promise<void> {
      if (!merge.isFirst) checkRoom(self.state, merge.changes)
      await self.persist('merged', merge)
    },
    /** Without IDs, it returns all records. */
    read: (
      { state: { version, records } },
      { ids }: { ids: readonly string[] | undefined },
    ): PageContents => ({
      version,
      changes: ids?.map((id) => [id, records.get(id) ?? null]) ?? [...records],
    }),
  },
})

/** IDs are hashes in base64url, so 64 pages fill evenly. This is part of the stored format. */
export function pageOf(id: string): number {
  return id.charCodeAt(0)
}

export function applyChanges(set: RecordSet, changes: readonly StoredChange[]): void {
  set.bytes += growth(set, changes)
  for (const [id, encrypted] of changes) {
    if (encrypted === null) set.records.delete(id)
    else set.records.set(id, encrypted)
  }
}

/** Throws `identity-full`. */
export function checkRoom(set: RecordSet, changes: readonly StoredChange[]): void {
  if (set.bytes + growth(set, changes) <= identityBytesMax) return
  throw new Fault(
    'identity-full',
    `Cannot store more than ${identityBytesMax} bytes of identity data in one actor`,
    {
      hint: 'Remove unused users, tokens or secrets.',
    },
  )
}

export function sizeOf(encrypted: string | null | undefined): number {
  return typeof encrypted === 'string' ? encrypted.length + recordOverheadBytes : 0
}

function growth({ records }: RecordSet, changes: readonly StoredChange[]): number {
  return changes.reduce((sum, [id, encrypted]) => sum + sizeOf(encrypted) - sizeOf(records.get(id)), 0)
}
