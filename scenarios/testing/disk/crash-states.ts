// Generates the file trees that are possible after a machine crash.
import { invariant } from '../../../runtime/base/invariant.ts'
import { DiskFolder, DiskTree, keepChange } from './disk-tree.ts'
import { LayeredFile } from './layered-file.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { DiskEntry, NameChange } from './disk-tree.ts'
import type { CrashOutcome } from './layered-file.ts'

/** Maximum changes for exhaustive enumeration; 3^12 is about half a million. */
export const enumeratedChangesMax = 12

const outcomes: readonly CrashOutcome[] = ['kept', 'lost', 'torn']

/** A tree's unsynced changes, in a stable order. */
export class UnsyncedChanges {
  readonly #tree: DiskTree
  readonly #files: readonly LayeredFile[]
  /** The number of outcomes per change: name changes first, then content changes. */
  readonly counts: readonly number[]

  constructor(tree: DiskTree) {
    this.#tree = tree
    this.#files = [...entriesOf(tree)].filter((entry) => entry instanceof LayeredFile)
    this.counts = [...tree.changes.map(() => 2), ...this.#files.flatMap((file) => file.outcomeCounts())]
  }

  /** All ways to tear a write count as one outcome. */
  get combinations(): number {
    return this.counts.reduce((product, count) => product * count, 1)
  }

  /** Builds one crash state. @param numbers an outcome index per change */
  crash(numbers: readonly number[], random: Random): DiskTree {
    invariant(numbers.length === this.counts.length, 'A crash needs an outcome for every change')
    const given = numbers.map((number) => outcomes[number] ?? 'lost')
    const names = given.splice(0, this.#tree.changes.length)
    const files = new Map(
      this.#files.map((file) => [
        file,
        file.afterCrash(given.splice(0, file.outcomeCounts().length), random),
      ]),
    )
    const copy = copier((file) => files.get(file) ?? new LayeredFile())
    const root = copy(this.#tree.root)
    for (const change of keptChanges(this.#tree.changes, names)) keepChange(change, copy)
    resetToDurable(root)
    return new DiskTree(root)
  }
}

/** An entry's name changes are ordered: keeping one keeps all earlier ones. */
function keptChanges(changes: readonly NameChange[], given: readonly CrashOutcome[]): NameChange[] {
  const settled = new Set<DiskEntry>()
  const kept = changes.toReversed().filter(({ entry }, index) => {
    if (given.at(-1 - index) === 'kept') settled.add(entry)
    return settled.has(entry)
  })
  return kept.toReversed()
}

/**
 * Yields every combination if there are few changes; otherwise all-kept, all-lost and random ones, `samples` in
 * total.
 */
export function* outcomeCombinations(
  counts: readonly number[],
  random: Random,
  samples: number,
): Generator<readonly number[]> {
  if (counts.length > enumeratedChangesMax) {
    yield counts.map(() => 0)
    yield counts.map(() => 1)
    for (let i = 2; i < samples; i++) yield randomOutcomes(counts, random)
    return
  }
  const numbers = counts.map(() => 0)
  for (let hasMore = true; hasMore; hasMore = countUp(numbers, counts)) yield [...numbers]
}

export function randomOutcomes(counts: readonly number[], random: Random): number[] {
  return counts.map((count) => random.integer(count))
}

/** Includes unsynced changes. */
export function cloneTree(tree: DiskTree): DiskTree {
  const copy = copier((file) => file.clone())
  const all = [...entriesOf(tree)].filter((entry) => entry instanceof DiskFolder)
  for (const folder of all) {
    for (const [name, entry] of folder.visible) copy(folder).visible.set(name, copy(entry))
  }
  const changes = tree.changes.map(({ entry, from, to, unsynced }) => ({
    entry: copy(entry),
    ...(from === undefined ? {} : { from: { folder: copy(from.folder), name: from.name } }),
    ...(to === undefined ? {} : { to: { folder: copy(to.folder), name: to.name } }),
    unsynced: new Set([...unsynced].map((folder) => copy(folder))),
  }))
  return new DiskTree(copy(tree.root), changes)
}

/** Increments a mixed-radix number; returns false on overflow. */
function countUp(digits: number[], bases: readonly number[]): boolean {
  for (const [place, base] of bases.entries()) {
    const digit = (digits[place] ?? 0) + 1
    digits[place] = digit < base ? digit : 0
    if (digit < base) return true
  }
  return false
}

/** A memoized copy function. Folders keep only their durable entries. */
function copier(copyFile: (file: LayeredFile) => LayeredFile): <E extends DiskEntry>(entry: E) => E {
  const copies = new Map<DiskEntry, DiskEntry>()
  const copy = (entry: DiskEntry): DiskEntry => {
    const known = copies.get(entry)
    if (known !== undefined) return known
    const made = entry instanceof LayeredFile ? copyFile(entry) : new DiskFolder()
    copies.set(entry, made)
    if (entry instanceof DiskFolder && made instanceof DiskFolder) {
      for (const [name, inner] of entry.durable) made.durable.set(name, copy(inner))
    }
    return made
  }
  // A folder's copy is a folder, a file's a file.
  return copy as <E extends DiskEntry>(entry: E) => E
}

function resetToDurable(folder: DiskFolder): void {
  folder.visible.clear()
  for (const [name, entry] of folder.durable) {
    folder.visible.set(name, entry)
    if (entry instanceof DiskFolder) resetToDurable(entry)
  }
}

/** Entries reachable through visible, durable or pending names. */
function entriesOf(tree: DiskTree): Set<DiskEntry> {
  const found = new Set<DiskEntry>()
  const open: DiskEntry[] = [tree.root, ...tree.changes.map(({ entry }) => entry)]
  for (let entry = open.pop(); entry !== undefined; entry = open.pop()) {
    if (found.has(entry)) continue
    found.add(entry)
    if (entry instanceof DiskFolder) open.push(...entry.visible.values(), ...entry.durable.values())
  }
  return found
}
