// This node's group entries, versioned so that peers can request missed changes.
import { partitionPoint } from '../../base/binary-search.ts'
import { deltaBytesMax, deltaChangesMax } from './group-message.ts'
import type { GroupChange, GroupDelta, DeltaRequest } from './group-message.ts'

/** Memberships in groups that one node adds. All other nodes keep them too. */
export const entriesMax = 100_000
/** Tombstones retained. A peer that missed more needs a full resync. */
export const tombstonesMax = 10_000
/** Upper bounds on the encoding overhead per message and per change. */
const newsHeadBytes = 32
const changeHeadBytes = 16

export class LocalEntries {
  /** The latest change by group and path, including tombstones. */
  readonly #last = new Map<string, GroupChange>()
  /** The groups of a path. */
  readonly #groups = new Map<string, Set<string>>()
  /** In version order; includes superseded changes. */
  #log: GroupChange[] = []
  #version = 0
  #count = 0
  /** The highest version of a pruned tombstone. */
  #prunedVersion = 0
  readonly #leftKept: number
  readonly #changes: number

  /** @param limits lower limits, for testing rare paths */
  constructor(limits?: { readonly leftKept: number; readonly changes: number }) {
    this.#leftKept = limits?.leftKept ?? tombstonesMax
    this.#changes = limits?.changes ?? deltaChangesMax
  }

  get version(): number {
    return this.#version
  }

  /** Live entries. */
  get count(): number {
    return this.#count
  }

  has(group: string, path: string): boolean {
    return this.#last.get(keyOf(group, path))?.isIn === true
  }

  versionOf(group: string, path: string): number | undefined {
    return this.#last.get(keyOf(group, path))?.version
  }

  groupsOf(path: string): readonly string[] {
    return [...(this.#groups.get(path) ?? [])]
  }

  /** @returns whether that is a change */
  put(group: string, path: string, isIn: boolean): boolean {
    const wasIn = this.has(group, path)
    if (wasIn === isIn) return false
    const change = { version: ++this.#version, isIn, group, path }
    this.#last.set(keyOf(group, path), change)
    this.#log.push(change)
    this.#count += Number(isIn) - Number(wasIn)
    const groups = this.#groups.get(path) ?? new Set()
    if (isIn) this.#groups.set(path, groups.add(group))
    else if (groups.delete(group) && groups.size === 0) this.#groups.delete(path)
    // Compact at twice the needed size to amortize the cost.
    if (this.#log.length > 2 * (this.#count + this.#leftKept)) this.#compact()
    return true
  }

  /** The changes after `from` that fit in one message. */
  delta({ from, since, isReset }: Omit<DeltaRequest, 'type'>): GroupDelta {
    const isLost = from > 0 && since < this.#prunedVersion
    const begin = isLost || from > this.#version ? 0 : from
    const changes: GroupChange[] = []
    let to = this.#version
    let left = deltaBytesMax - newsHeadBytes
    for (let index = this.#after(begin); index < this.#log.length; index++) {
      const change = this.#log[index]
      if (change === undefined || !this.#isLast(change)) continue
      left -= changeHeadBytes + change.group.length + change.path.length
      if (changes.length === this.#changes || left < 0) {
        to = (changes.at(-1) as GroupChange).version
        break
      }
      changes.push(change)
    }
    const isAnew = begin === 0 ? isLost || isReset || from > this.#version : isReset
    return { type: 'news', from: begin, to, version: this.#version, isReset: isAnew, changes }
  }

  #compact(): void {
    const last = this.#log.filter((change) => this.#isLast(change))
    const surplus = last.length - this.#count - this.#leftKept
    let dropped = 0
    this.#log = last.filter((change) => {
      if (change.isIn || dropped >= surplus) return true
      dropped++
      this.#last.delete(keyOf(change.group, change.path))
      this.#prunedVersion = change.version
      return false
    })
  }

  #isLast(change: GroupChange): boolean {
    return this.#last.get(keyOf(change.group, change.path)) === change
  }

  /** Log index of the first change after `version`. */
  #after(version: number): number {
    return partitionPoint(this.#log, (change) => change.version <= version)
  }
}

/** No path has a space. */
export function keyOf(group: string, path: string): string {
  return `${group} ${path}`
}
