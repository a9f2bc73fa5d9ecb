// Replica of one peer's group entries. Converges despite duplicated, delayed and lost deltas.
import { keyOf, entriesMax } from './local-entries.ts'
import type { GroupChange, GroupDelta, DeltaRequest } from './group-message.ts'

/** The effective changes of a delta, and the next request to send. */
export interface MergeResult {
  readonly changes: readonly Omit<GroupChange, 'version'>[]
  readonly want: DeltaRequest | undefined
}

interface Known {
  version: number
  /**
   * The peer's version when this sync began; later removals arrive as deltas. Older messages are ignored, since
   * they could restore an entry whose tombstone is gone.
   */
  since: number
  readonly entries: Map<string, GroupChange>
}

export class RemoteEntries {
  #known: Known = { version: 0, since: 0, entries: new Map() }
  /** A full resync in progress; the old entries apply until it completes. */
  #resync: Known | undefined = undefined

  entries(): Iterable<GroupChange> {
    return this.#known.entries.values()
  }

  /** The version at which the peer added an entry, if it has that entry. */
  versionOf(group: string, path: string): number | undefined {
    return this.#known.entries.get(keyOf(group, path))?.version
  }

  /** The request needed to reach the peer's `version`, if any. */
  want(version: number): DeltaRequest | undefined {
    if (version <= this.#known.version) return undefined
    return wantOf(this.#resync ?? this.#known, this.#resync !== undefined)
  }

  merge(delta: GroupDelta): MergeResult {
    return delta.isReset ? this.#mergeResync(delta) : this.#mergeDelta(delta)
  }

  #mergeDelta({ from, to, version, changes }: GroupDelta): MergeResult {
    const known = this.#known
    if (to <= known.version || version < known.since) return { changes: [], want: undefined }
    // A delta from version 0 may omit removals, so it applies only to an empty replica.
    const isNext = from <= known.version && (from > 0 || known.version === 0)
    if (!isNext) return { changes: [], want: this.want(version) }
    if (known.version === 0) known.since = version
    const fresh = changes.filter((change) => change.version > known.version)
    return { changes: applyChanges(known, fresh, to), want: this.want(version) }
  }

  #mergeResync({ from, to, version, changes }: GroupDelta): MergeResult {
    if (version < this.#known.version) return { changes: [], want: undefined }
    if (from === 0) this.#resync = { version: 0, since: version, entries: new Map() }
    const resync = this.#resync
    if (resync === undefined || from !== resync.version || version < resync.since)
      return { changes: [], want: undefined }
    applyChanges(resync, changes, to)
    if (to < version) return { changes: [], want: wantOf(resync, true) }
    const before = this.#known
    this.#known = resync
    this.#resync = undefined
    return { changes: differences(before.entries, resync.entries), want: undefined }
  }
}

function wantOf({ version, since }: Known, isReset: boolean): DeltaRequest {
  return { type: 'want', from: version, since: Math.max(since, version), isReset }
}

/** Drops entries beyond `entriesMax`, which a correct peer never exceeds. @returns the effective changes */
function applyChanges(known: Known, changes: readonly GroupChange[], version: number): GroupChange[] {
  known.version = version
  return changes.filter((change) => {
    const key = keyOf(change.group, change.path)
    if (!change.isIn) return known.entries.delete(key)
    const isNew = !known.entries.has(key)
    if (isNew && known.entries.size >= entriesMax) return false
    known.entries.set(key, change)
    return isNew
  })
}

function differences(
  before: ReadonlyMap<string, GroupChange>,
  after: ReadonlyMap<string, GroupChange>,
): Omit<GroupChange, 'version'>[] {
  const left = [...before].filter(([key]) => !after.has(key)).map(([, change]) => change)
  const joined = [...after].filter(([key]) => !before.has(key)).map(([, change]) => change)
  return [
    ...left.map(({ group, path }) => ({ isIn: false, group, path })),
    ...joined.map(({ group, path }) => ({ isIn: true, group, path })),
  ]
}
