// Gives a reader of `$state` the whole state of each record, also where the record holds only a patch.
import { numberingSpan } from '../../../runtime/contracts/journal.ts'
import { copyData } from '../../../runtime/base/copy-data.ts'
import { patchPolicy, recordsPerChainMost } from '../../../runtime/durable/state/patches/policy.ts'
import { recordsOf } from '../../../runtime/durable/state/records-of.ts'
import { commitOf, currentState, Replay } from '../../../runtime/durable/state/replay.ts'
import { entityKeyOf, storedEntity } from '../../journal/walk.ts'
import { ClusterReader } from './cluster-reader.ts'
import type { Commit } from '../../../runtime/contracts/commit.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { RecordReader } from '../../cluster/commit-feed/journal-reader.ts'
import type { ClusterReaderContext } from './cluster-reader.ts'

/** Bytes of the whole states that one reader follows with their patches. */
const followedBytesMost = 8_388_608
const chainOverheadBytes = 400
/** How far back the whole state of a patch is sought: first nearby, and then as far as it can be. */
const searchedRecords = [16, recordsPerChainMost]

/** An entity's records since its last whole state. */
interface Chain {
  seq: number
  readonly bytes: number
  /** The record with the whole state, until a patch follows it. */
  past: JournalRecord | Replay
}

export class SavedStates {
  readonly definition: ActorDefinition
  readonly #context: ClusterReaderContext
  /** By path, the least recently changed first. */
  readonly #chains = new Map<string, Chain>()
  #bytes = 0

  constructor(context: ClusterReaderContext, definition: ActorDefinition) {
    this.#context = context
    this.definition = definition
  }

  /** Call before `stateOf`. Reads the earlier records that a patch needs. @throws {Fault} those of the journals */
  async prepare(record: JournalRecord, reader: RecordReader): Promise<void> {
    const { id, seq, kind } = record
    if (kind !== 'commit' || this.#chains.get(id)?.seq === seq - 1 || !this.#isPatch(record)) return
    this.#drop(id)
    for (const count of searchedRecords) {
      const from = Math.max(seq - (seq % numberingSpan) + 1, seq - count)
      const earlier =
        reader instanceof ClusterReader
          ? reader.recordsFrom(id, from)
          : recordsOf(this.#context.journal, id, from, seq)
      for await (const one of earlier) {
        if (one.seq >= seq) break
        if (one.kind !== 'snapshot') this.#follow(one, commitOf(this.#context.codec, one))
      }
      if (this.#chains.get(id)?.seq === seq - 1) return
    }
  }

  /**
   * The reader's own copy of the state that the record has saved. Undefined if it has saved none, or if it is a patch
   * whose whole state is deleted. A later record has then replaced both.
   * @throws {Fault} those of `Replay.check`
   */
  stateOf(record: JournalRecord, commit: Commit): { readonly state: unknown } | undefined {
    if (entityKeyOf(record.id) === undefined) return undefined
    const isSmall = commit.state !== undefined && record.body.byteLength < patchPolicy.stateBytesLeast
    if (isSmall) this.#drop(record.id)
    const past = isSmall ? undefined : this.#follow(record, commit)?.past
    if (commit.patch !== undefined)
      return past instanceof Replay ? { state: copyData(past.check().state) } : undefined
    // After a rollback, a newer release's conversion does not count.
    const isUsable = (commit.converted?.version ?? 0) <= this.definition.version
    const saved = commit.state ?? (isUsable ? commit.converted : undefined)
    return saved && { state: currentState(storedEntity(this.definition, record.id), saved, record.seq) }
  }

  #isPatch(record: JournalRecord): boolean {
    try {
      return commitOf(this.#context.codec, record).patch !== undefined
    } catch {
      // The consumer's policy decides about an unreadable record.
      return false
    }
  }

  #follow(record: JournalRecord, commit: Commit): Chain | undefined {
    const { id, seq, kind, body } = record
    let chain = this.#drop(id)
    if (commit.state !== undefined) {
      // The body is copied, because the reader's state may share its memory.
      chain = {
        seq,
        bytes: body.byteLength + chainOverheadBytes,
        past: { ...record, body: new Uint8Array(body) },
      }
    } else if (kind !== 'commit' || chain?.seq !== seq - 1) return undefined
    if (commit.patch !== undefined) {
      const { past } = chain
      chain.past = past instanceof Replay ? past : this.#replayOf(past)
      // The records in between were seen, and have changed no state.
      chain.past.seq = chain.seq
      chain.past.take(record, { patch: commit.patch }, true)
    }
    chain.seq = seq
    this.#bytes += chain.bytes
    for (const oldest of this.#chains.keys()) {
      if (this.#bytes <= followedBytesMost) break
      this.#drop(oldest)
    }
    this.#chains.set(id, chain)
    return chain
  }

  #replayOf(whole: JournalRecord): Replay {
    const replay = new Replay(storedEntity(this.definition, whole.id), 'snapshot')
    replay.take({ kind: 'whole', seq: whole.seq }, commitOf(this.#context.codec, whole))
    return replay
  }

  #drop(id: string): Chain | undefined {
    const chain = this.#chains.get(id)
    this.#chains.delete(id)
    this.#bytes -= chain?.bytes ?? 0
    return chain
  }
}
