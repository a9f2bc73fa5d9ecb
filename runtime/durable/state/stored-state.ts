// Decides in which form an actor's state is stored: the initial state, whole states, snapshots and index fields.
import { Fault } from '../../faults/fault.ts'
import { copyData } from '../../base/copy-data.ts'
import { indexFieldsOf } from './index-fields.ts'
import { journalSource, rebuildState } from './replay.ts'
import { removedFields, shapeOf } from './state-fields.ts'
import { findSharedObjects } from './shared-objects.ts'
import { checkStorable, storedValuesMost } from './storable.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Commit, JournalEvent } from '../../contracts/commit.ts'
import type { IndexFields } from '../../contracts/query.ts'
import type { Staged } from '../durable-context.ts'
import type { CommitLog, NewRecord } from '../writes/commit-log.ts'
import type { InitialShape } from './state-fields.ts'
import type { Replay } from './replay.ts'

/** An entity without events repeats its timers and keys in a `whole` record at the latest after this many records, or bytes of state. */
const betweenWholes = { records: 64, bytes: 262_144 }
/** Timers and keys of up to this size are repeated with each change, so that no replaced state remains. */
const smallDeliveryBytes = 512
/** The same for an entity with at most one timer and one key, as after one `retry`. */
const singleDeliveryBytes = 16_384

/**
 * A snapshot at passivation is skipped if it is larger than both of these. Otherwise a large entity that is used now
 * and then would write its whole state for every few events.
 */
const earlySnapshot = { bytesMax: 32_768, bytesPerRecordMax: 512 }

/** Null if the entity is left out of its index; undefined if the index has to find the fields by a replay. */
export type NotedFields = IndexFields | null | undefined

/** A workflow's history has one format, whatever the version of its function. */
export function storesConversions({ spec }: Cell['definition']): boolean {
  return spec.checksEvents !== true
}

export class StoredState {
  readonly log: CommitLog
  /**
   * The last snapshot or whole record. After an actor's `forget`, its state in memory still reflects the deleted events,
   * so that incarnation must neither snapshot nor index it.
   */
  snapshotSeq: number | 'forgotten'
  readonly #cell: Cell
  /** A copy of what the factory returned, until it is stored with the first events. */
  #initial: { readonly state: unknown } | undefined = undefined
  #initialShape: InitialShape | undefined = undefined
  /** A snapshot because of this record would be the write that prevents a rollback. */
  #conversionSeq = 0
  /** The encoded size of the timers and keys when it was last measured. */
  #deliveryBytes = 0

  constructor(cell: Cell, log: CommitLog, snapshotSeq: number) {
    this.#cell = cell
    this.log = log
    this.snapshotSeq = snapshotSeq === Infinity ? 'forgotten' : snapshotSeq
  }

  /** The state in memory, as a record holds it. */
  current(): NonNullable<Commit['state']> {
    const { definition, args, state } = this.#cell
    this.#initialShape ??= shapeOf(definition.spec.state?.(...args))
    const removed = removedFields(state, this.#initialShape)
    // Such an entity checks each state before it becomes the committed one.
    const isChecked = definition.isAtomic && definition.keepsState
    return { version: definition.version, data: state, removed, isChecked }
  }

  /** Call while the state is as the factory returned it, which may differ from call to call. */
  noteInitial(): void {
    const { definition, state } = this.#cell
    if (this.log.willHaveData === false && !definition.keepsState && definition.spec.checksEvents !== true)
      this.#initial = { state: copyData(state) }
  }

  /** Reads the state from the journal again. @throws {Fault} those of `rebuildState` */
  reread(ignoresConversions = false): Promise<Replay> {
    const { id, owner } = this.log
    const actor = {
      definition: this.#cell.definition,
      id,
      fresh: () => this.initialState(),
      ignoresConversions,
    }
    return rebuildState(actor, owner.durability.codec, journalSource(owner.durability.journal, id))
  }

  /** The state with the full delivery state after `staged`. */
  whole(staged: Staged | undefined): NewRecord {
    return {
      kind: 'whole',
      commit: { state: this.current(), ...this.log.staging.deliveryStateAfter(staged) },
      staged,
    }
  }

  /** The record that keeps the state in memory as a conversion, if it can be stored. @throws {Fault} `payload-unencodable` */
  conversion(): NewRecord | undefined {
    const { host, definition, state, path } = this.#cell
    if (!storesConversions(definition)) return undefined
    if (this.log.willHaveData === false || this.snapshotSeq === 'forgotten') return undefined
    // Only with events can a state that is not stored be rebuilt.
    if (definition.isAtomic && definition.keepsState)
      checkStorable(state, `convert "${path}"`, { valuesMax: storedValuesMost })
    else if (host.findPayloadProblem(state) !== undefined) return undefined
    this.#conversionSeq = this.log.appendedSeq + 1
    return { kind: 'commit', commit: { converted: this.current() }, staged: undefined }
  }

  /** The first events are stored with the state that they apply to, so that a later factory cannot change it. */
  withEvents(events: readonly JournalEvent[], staged: Staged | undefined): NewRecord {
    const { host, definition } = this.#cell
    if (definition.spec.checksEvents !== true) events = events.map(withSharedObjects)
    const record = { kind: 'commit', commit: { events, ...staged }, staged } as const
    if (this.log.willHaveData !== false || definition.spec.checksEvents === true) return record
    const data = this.#initial?.state ?? this.initialState()
    // An actor whose state cannot be stored works without snapshots too.
    if (data === undefined || host.findPayloadProblem(data) !== undefined) return record
    return { ...record, commit: { ...record.commit, state: { version: definition.version, data } } }
  }

  /** Whether the next record of an entity without events should replace all earlier ones. */
  isWholeDue(saved: Uint8Array | undefined, staged: Staged | undefined): boolean {
    const { owner, staging, appendedSeq } = this.log
    if (owner.deliveryState.isEmpty && staged === undefined && staging.ahead.length === 0) return true
    const records = this.recordsSinceSnapshot(appendedSeq + 1)
    const replacedBytes = records * (saved?.byteLength ?? 0)
    if (records >= betweenWholes.records || replacedBytes >= betweenWholes.bytes) return true
    if (saved === undefined || this.log.willHaveData === false) return false
    const { timerCount, keys, unacked } = owner.deliveryState
    const isSingle = timerCount <= 1 && (keys?.size ?? 0) <= 1 && unacked.size === 0
    const repeatedBytes = isSingle ? singleDeliveryBytes : smallDeliveryBytes
    return this.#isDeliveryStateWithin(Math.max(replacedBytes, repeatedBytes), staged)
  }

  /** Measures only when the last size fits, so that an entity with many keys does not encode them for each change. */
  #isDeliveryStateWithin(bytes: number, staged: Staged | undefined): boolean {
    if (this.#deliveryBytes > bytes) return false
    const { log } = this
    try {
      this.#deliveryBytes = log.encode(
        log.appendedSeq + 1,
        log.staging.deliveryStateAfter(staged) ?? {},
      ).byteLength
    } catch {
      // They are too large for one record, or the write itself will report the problem.
      this.#deliveryBytes = betweenWholes.bytes
    }
    return this.#deliveryBytes <= bytes
  }

  /** Writes a snapshot if at least `recordsMin` records are new, and the state in memory is the durable one. */
  snapshot(recordsMin: number): void {
    const { seq, owner } = this.log
    if (!this.#isSnapshotDue(seq, recordsMin) || owner.gate?.isClosed === true) return
    const { snapshotEvery, spec } = this.#cell.definition
    const records = this.recordsSinceSnapshot(seq)
    const isOptional = records < snapshotEvery && spec.snapshots?.deletesEvents !== true
    const bytesMax = Math.max(earlySnapshot.bytesMax, records * earlySnapshot.bytesPerRecordMax)
    this.#captureSnapshot(seq, owner.deliveryState.capture(), isOptional ? bytesMax : Infinity)?.()
  }

  /** Encodes a snapshot if one is due at this record. @returns a function to call once the record is durable */
  captureDueSnapshot(seq: number): (() => void) | undefined {
    if (!this.#isSnapshotDue(seq, this.#cell.definition.snapshotEvery)) return undefined
    return this.#captureSnapshot(seq, this.log.staging.deliveryStateAfter(undefined))
  }

  indexFields(state: unknown): NotedFields {
    const { definition } = this.#cell
    try {
      return definition.spec.index === undefined ? undefined : indexFieldsOf(definition, state)
    } catch {
      // The index meets the same error in its replay, and reports it.
      return undefined
    }
  }

  /** The log has advanced to a record. Passing on its fields saves the index a replay. */
  recordApplied(kind: NewRecord['kind'], fields: NotedFields): void {
    const { id, seq, hasData, willHaveData, owner } = this.log
    const { spec, version } = this.#cell.definition
    if (hasData === true && willHaveData === true) this.#initial = undefined
    if (spec.index === undefined) return
    const isStoredState = kind !== 'commit' || (hasData === true && this.snapshotSeq !== 'forgotten')
    if (hasData === false) owner.durability.indexer?.update([id, seq, null], version)
    else if (isStoredState && fields !== undefined)
      owner.durability.indexer?.update([id, seq, fields], version)
  }

  initialState(): unknown {
    const { definition, args } = this.#cell
    return this.#initial === undefined ? definition.spec.state?.(...args) : copyData(this.#initial.state)
  }

  recordsSinceSnapshot(seq: number): number {
    return this.snapshotSeq === 'forgotten' ? 0 : seq - this.snapshotSeq
  }

  #isSnapshotDue(seq: number, recordsMin: number): boolean {
    return (
      !this.#cell.definition.keepsState &&
      seq !== this.#conversionSeq &&
      this.recordsSinceSnapshot(seq) >= recordsMin
    )
  }

  #captureSnapshot(
    seq: number,
    deliveryState: Commit | undefined,
    bytesMax = Infinity,
  ): (() => void) | undefined {
    const { log, snapshotSeq } = this
    const { isAtomic, spec } = this.#cell.definition
    if (log.isReleased || log.fatalFault !== undefined || snapshotSeq === 'forgotten') return undefined
    // A snapshot would bring an entity into being that has only stored keys.
    if (isAtomic && log.willHaveData === false) return undefined
    log.willHaveData = log.hasData = true
    // Retain the previous snapshot and later events as a fallback if this one is damaged.
    const keepFrom = spec.snapshots?.deletesEvents === true ? snapshotSeq : undefined
    this.snapshotSeq = seq
    try {
      const encoded = log.encode(seq, { state: this.current(), ...deliveryState })
      if (encoded.byteLength > bytesMax) {
        this.snapshotSeq = snapshotSeq
        return undefined
      }
      const body = seq === log.seq ? encoded : Uint8Array.from(encoded)
      return () => {
        if (this.snapshotSeq !== 'forgotten')
          log.appendSnapshot({ seq, body, keepFrom }, (fault) => fault && this.#snapshotFailed(fault))
      }
    } catch (error) {
      this.#snapshotFailed(error)
      return undefined
    }
  }

  #snapshotFailed(error: unknown): void {
    const fault = Fault.wrap(error, 'snapshot-failed', `Cannot write a snapshot of "${this.log.id}"`)
    this.#cell.host.events.emit('snapshot-failed', this.#cell, fault)
  }
}

function withSharedObjects(event: JournalEvent): JournalEvent {
  try {
    const shared = findSharedObjects(event[1])
    return shared === undefined ? event : [event[0], event[1], event[2], shared]
  } catch {
    // A getter has thrown, which the codec reports with its path.
    return event
  }
}
