// The in-memory Raft log, with its snapshot, voter configurations and stable index.
import { invariant } from '../../base/invariant.ts'
import { decodeVoters, entryBytes } from './entry.ts'
import type { Entry } from './entry.ts'
import type { Snapshot } from './snapshot.ts'

/** Entries retained before a snapshot, so that slightly lagging followers do not need the snapshot. */
export const trailingEntriesMax = 1_024

export interface LogStart {
  readonly snapshot: Snapshot | undefined
  /** The position before the first entry. */
  readonly base: { readonly index: number; readonly term: number }
  readonly entries: readonly Entry[]
}

interface VotersAt {
  readonly index: number
  readonly voters: readonly number[]
}

export class RaftLog {
  #base: { readonly index: number; readonly term: number }
  #entries: Entry[]
  /** Prefix sums of entry sizes. */
  #sums: number[] = []
  #voters: VotersAt[]
  #snapshot: Snapshot | undefined
  /** Rule 4: the last index that is durable locally. */
  stable: number

  constructor(start: LogStart) {
    this.#base = start.base
    this.#entries = []
    this.#snapshot = start.snapshot
    this.#voters = [{ index: start.snapshot?.index ?? 0, voters: start.snapshot?.voters ?? [] }]
    for (const entry of start.entries) this.append(entry)
    this.stable = this.lastIndex
  }

  get base(): { readonly index: number; readonly term: number } {
    return this.#base
  }
  get snapshot(): Snapshot | undefined {
    return this.#snapshot
  }
  get lastIndex(): number {
    return this.#base.index + this.#entries.length
  }
  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#base.term
  }
  /** Rule 27: the latest configuration applies, committed or not. */
  get voters(): readonly number[] {
    return this.#voters.at(-1)?.voters ?? []
  }
  /** The configuration at `index`, which must not precede the snapshot. */
  votersAt(index: number): readonly number[] {
    return this.#voters.findLast((list) => list.index <= index)?.voters ?? []
  }
  /** Index of the latest configuration. */
  get votersIndex(): number {
    return this.#voters.at(-1)?.index ?? 0
  }
  get entries(): readonly Entry[] {
    return this.#entries
  }

  /** @returns undefined if the index is compacted or past the end */
  term(index: number): number | undefined {
    if (index === this.#base.index) return this.#base.term
    return this.#entries[index - this.#base.index - 1]?.term
  }

  entry(index: number): Entry | undefined {
    return this.#entries[index - this.#base.index - 1]
  }

  /** Entries `from` to `to`, limited to `bytesMax` but at least one if any exists. */
  slice(from: number, to: number, bytesMax: number): Entry[] {
    const start = from - this.#base.index - 1
    const last = Math.min(to, this.lastIndex) - this.#base.index
    const bytesBefore = this.#sums[start - 1] ?? 0
    let end = start
    while (end < last && (end === start || (this.#sums[end] ?? 0) - bytesBefore <= bytesMax)) end++
    return this.#entries.slice(start, end)
  }

  /** Total size of the entries after `index`. */
  bytesAfter(index: number): number {
    const all = this.#sums.at(-1) ?? 0
    return all - (this.#sums[index - this.#base.index - 1] ?? 0)
  }

  /** The highest index up to `index` whose term is at most `term`. */
  lastNotAbove(index: number, term: number): number {
    let at = Math.min(index, this.lastIndex)
    while (at > this.#base.index && (this.term(at) ?? 0) > term) at--
    return at
  }

  append(entry: Entry): void {
    invariant(entry.index === this.lastIndex + 1, 'An appended entry leaves a gap in the log')
    invariant(entry.term >= this.lastTerm, 'An appended entry has a lower term than its predecessor')
    this.#entries.push(entry)
    this.#sums.push((this.#sums.at(-1) ?? 0) + entryBytes(entry))
    if (entry.kind !== 'voters' || entry.index <= (this.#snapshot?.index ?? 0)) return
    const voters = decodeVoters(entry.data)
    invariant(voters !== undefined, 'A voters entry is malformed')
    this.#voters.push({ index: entry.index, voters })
  }

  /** Removes entries from `from` on. They must be uncommitted. */
  truncate(from: number): void {
    const kept = from - this.#base.index - 1
    invariant(kept >= 0, 'The log was truncated before its first entry')
    this.#entries.length = Math.min(this.#entries.length, kept)
    this.#sums.length = this.#entries.length
    while (this.#voters.length > 1 && this.votersIndex >= from) this.#voters.pop()
    this.stable = Math.min(this.stable, from - 1)
  }

  /** Replaces entries with a local snapshot, retaining `trailingEntriesMax`. */
  compact(snapshot: Snapshot): void {
    invariant(this.term(snapshot.index) === snapshot.term, 'A snapshot does not match the local log')
    const base = Math.max(this.#base.index, snapshot.index - trailingEntriesMax)
    const term = this.term(base)
    invariant(term !== undefined, 'A retained entry has no term')
    this.#dropTo({ index: base, term })
    this.#setSnapshot(snapshot)
  }

  /** Installs a leader's snapshot. Rule 33: later entries stay only if the log contains its last entry. */
  install(snapshot: Snapshot): void {
    const isSame = this.term(snapshot.index) === snapshot.term
    if (!isSame) {
      this.#entries = []
      this.#sums = []
      this.#voters = []
      this.#base = { index: snapshot.index, term: snapshot.term }
      this.stable = 0
    }
    this.#setSnapshot(snapshot)
  }

  #setSnapshot(snapshot: Snapshot): void {
    this.#snapshot = snapshot
    this.#voters = [
      { index: snapshot.index, voters: snapshot.voters },
      ...this.#voters.filter(({ index }) => index > snapshot.index),
    ]
  }

  #dropTo(base: { readonly index: number; readonly term: number }): void {
    const dropped = base.index - this.#base.index
    const bytes = this.#sums[dropped - 1] ?? 0
    this.#entries = this.#entries.slice(dropped)
    this.#sums = this.#sums.slice(dropped).map((sum) => sum - bytes)
    this.#base = base
  }
}
