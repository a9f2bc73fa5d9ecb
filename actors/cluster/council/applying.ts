// Applies committed entries to the local replica and compacts the log.
import type { CouncilOptions } from './council.ts'
import type { Proposer } from './proposer.ts'
import type { Raft } from './raft.ts'
import type { PendingReads } from './reader.ts'
import type { Replica } from './replica.ts'
import type { Snapshot } from './snapshot.ts'

/** Log growth since the last snapshot that triggers compaction. */
export const compactBytesDefault = 4_194_304
/** Entries that are applied in one turn of the event loop. */
export const appliedAtOnceMax = 4_096

export interface EntryApplierDeps {
  readonly options: Pick<CouncilOptions, 'self' | 'compactBytes'>
  readonly raft: Raft
  readonly replica: Replica
  /** Notified as entries are applied. */
  readonly proposer: Proposer
  readonly reader: PendingReads
}

export class EntryApplier {
  readonly #deps: EntryApplierDeps
  readonly counts = { applied: 0, duplicates: 0, compactions: 0 }

  constructor(deps: EntryApplierDeps) {
    this.#deps = deps
  }

  /** @returns whether another turn is needed: for more entries, or to write the snapshot */
  turn(): boolean {
    const { options, raft, replica, proposer, reader } = this.#deps
    const { log, commit } = raft.state
    const last = Math.min(commit, replica.applied + appliedAtOnceMax)
    while (replica.applied < last) {
      const entry = log.entry(replica.applied + 1)
      if (entry === undefined) throw new Error('A committed entry is missing from the log')
      const outcome = replica.apply(entry)
      this.counts.applied++
      if (outcome.isDuplicate) this.counts.duplicates++
      if (entry.member === options.self) proposer.applied(entry.counter, outcome)
    }
    reader.applied(replica.applied)
    return this.#compact() || commit > last
  }

  /** Replaces the applied state with a snapshot from the leader. */
  install(snapshot: Snapshot): void {
    const { options, replica, proposer } = this.#deps
    replica.restore(snapshot)
    proposer.skipped(snapshot.index, (counter) => replica.hasTaken(options.self, counter))
  }

  #compact(): boolean {
    const { options, raft, replica } = this.#deps
    const { log } = raft.state
    const index = replica.applied
    const old = log.snapshot
    const enough = Math.max(options.compactBytes ?? compactBytesDefault, old?.state.length ?? 0)
    if (index <= (old?.index ?? 0) || log.bytesAfter(old?.index ?? 0) < enough) return false
    const term = log.term(index)
    if (term === undefined) return false
    raft.compact({ index, term, voters: log.votersAt(index), state: replica.snapshot() })
    this.counts.compactions++
    return true
  }
}
