// Rebuilds an actor's state from its records. Recovery, indexes, watches, history and rollback all use this.
import { isPlainObject } from '../../base/predicates.ts'
import { revertedEvent } from '../../protocol/system-messages.ts'
import { recordsOf } from './records-of.ts'
import { DeliveryState } from '../delivery-state.ts'
import { Fault } from '../../faults/fault.ts'
import { hasTrait } from '../../faults/declaration.ts'
import { escapeText } from '../../faults/escape.ts'
import { addNewFields, gainsFields, pickFields, fieldsOf, initialState } from './state-fields.ts'
import { payloadForReader } from './shared-objects.ts'
import { copyData } from '../../base/copy-data.ts'
import { patchedState } from './patches/apply.ts'
import { checkStorable, storedValuesMost, valuesMaxAfter } from './storable.ts'
import { describeThrown } from '../../faults/thrown.ts'
import { numberingSpan } from '../../contracts/journal.ts'
import type { ActorDefinition } from '../../definitions/definition.ts'
import type { Commit, CommitCodec, JournalEvent, CommitCause, StatePatch } from '../../contracts/commit.ts'
import type { Claim, Journal, JournalHead, JournalRecord, RecordKind } from '../../contracts/journal.ts'
import type { ReplacingChange } from '../durable-context.ts'

/** The actor being replayed. */
export interface ReplayOf {
  readonly definition: ActorDefinition
  readonly id: string
}

export interface StoredActor extends ReplayOf {
  /** Calls the state factory. */
  fresh(): unknown
  /** Converts the original state again, if it is still stored. */
  readonly ignoresConversions?: boolean
}

export type StoredRecord = Pick<JournalRecord, 'kind' | 'seq' | 'body'> & { readonly atMs?: number }

/**
 * Supplies an actor's records in order, from its newest snapshot or from the first that is kept.
 * `isChecked` says that the journal has ruled out a gap before the record, or that an operator has accepted it.
 */
export type RecordSource = (
  from: 'snapshot' | 'start',
  take: (record: StoredRecord, isChecked?: boolean) => void,
) => Promise<void>

/** Reads records without claiming them. @param listed the actor's head, if the caller has just read it */
export function journalSource(journal: Journal, id: string, listed?: JournalHead): RecordSource {
  return async (from, take) => {
    const head = from === 'start' ? undefined : (listed ?? (await journal.head(id)))
    for await (const record of recordsOf(journal, id, head?.snapshotSeq ?? 0, head?.seq)) take(record)
  }
}

/** Like `journalSource`, but claims the records with the first read. The caller releases the claim. */
export function claimingSource(journal: Journal, id: string): { read: RecordSource; claim?: Claim } {
  const source: ReturnType<typeof claimingSource> = {
    async read(from, take) {
      if (from === 'start') return await journalSource(journal, id)(from, take)
      source.claim = await journal.recover(id, undefined, (records) => {
        for (const record of records) take(record, true)
      })
    },
  }
  return source
}

/** @throws {Fault} those of `Replay.check` and of the source; what the state factory throws */
export async function rebuildState(
  actor: StoredActor,
  codec: CommitCodec,
  source: RecordSource,
): Promise<Replay> {
  const replayFrom = async (from: 'snapshot' | 'start'): Promise<Replay> => {
    const replay = new Replay(actor, from)
    await source(from, (record, isChecked) => replay.take(record, commitOf(codec, record), isChecked))
    return replay
  }
  const quick = await replayFrom('snapshot')
  if (!quick.hasGap && !(quick.lacksFields && actor.definition.events.size > 0)) return quick.check()
  // A snapshot is only an optimization. Without the earlier events, though, a new field starts at the snapshot.
  const full = await replayFrom('start')
  return (!quick.hasGap && (full.lacksFields || full.hasGap) ? quick : full).check()
}

/** An actor's stored timers, messages and keys, which can be read without its definition. */
export async function storedDeliveryState(
  journal: Journal,
  codec: CommitCodec,
  id: string,
): Promise<DeliveryState> {
  const deliveryState = new DeliveryState()
  await journalSource(journal, id)('snapshot', (record) => {
    if (record.kind !== 'commit') deliveryState.clear()
    deliveryState.apply(commitOf(codec, record))
  })
  return deliveryState
}

/** A replica's tombstone has no body. */
export function commitOf(codec: CommitCodec, { body }: StoredRecord): Commit {
  return body.byteLength === 0 ? {} : codec.decode(body)
}

/** A stored state as the loaded definition sees it. @throws {Fault} those of `Replay.check` */
export function currentState(actor: StoredActor, state: NonNullable<Commit['state']>, seq = 1): unknown {
  const replay = new Replay(actor, 'snapshot')
  replay.take({ kind: 'whole', seq }, { state })
  return replay.check().state
}

/** An entity that forgets keeps its idempotency keys and delivery marks, in a `whole` record without a state. */
export function isForgetting(kind: RecordKind, { state }: Commit): boolean {
  return kind === 'end' || (kind === 'whole' && state === undefined)
}

/** The cause of a record that replaces an entity's earlier ones, when none of them had a state either. */
export const rewriteCause: CommitCause = ['(keys)', null]

/** Such a record deletes nothing. It stands for an earlier deletion only to a reader that may have missed that. */
export function isRewrite(codec: CommitCodec, record: StoredRecord): boolean {
  if (record.kind !== 'whole' && record.kind !== 'end') return false
  // The cause is stored last. Looking for it there spares decoding every saved state once more.
  if (!Buffer.from(record.body.subarray(-16)).includes(rewriteCause[0])) return false
  const commit = commitOf(codec, record)
  return isForgetting(record.kind, commit) && commit.cause?.[0] === rewriteCause[0]
}

export class Replay {
  state: unknown
  /** The last record that was taken. */
  seq = 0
  /** The record up to which no events had to be replayed. */
  snapshotSeq = 0
  /** Whether an event or a state has been applied. */
  hasData = false
  /** The last stored state was a snapshot without some fields of the state factory. */
  lacksFields = false
  /** A record is missing, and no usable state has followed. */
  hasGap = false
  /** How the loaded definition has changed the last stored state. Until that is stored, each replay may give another result. */
  conversion: 'none' | 'added-fields' | 'upgraded' = 'none'
  /** The factory's fields that the last stored state has gained. */
  addedFields: readonly string[] = []
  /** The factory's fields that the last stored state had removed. */
  removed: readonly string[] | undefined = undefined
  /** The last saved state as it was written, with its patches. An upgrade and new fields come afterwards. */
  written: Commit['state'] = undefined
  /** A record is lost since the last whole state, so later patches were made for another state than `written`. */
  hasLostBase = false
  replacedBy: ReplacingChange | undefined = undefined
  readonly deliveryState: DeliveryState = new DeliveryState()
  readonly #actor: StoredActor
  readonly #from: 'snapshot' | 'start'
  /** Kept rather than thrown, since a later state makes the failed record irrelevant. */
  #failure: { readonly error: unknown } | undefined = undefined
  /** No record is missing from `deliveryState`. Unlike the state, they can be read from a snapshot of any version. */
  #isDeliveryStateWhole = true
  /** The fields that come from a stored state and its events alone, without an upgrade or a default. */
  #unconverted: readonly string[] = []
  /** A state has a higher version than the definition, or a failed record has an event that newer code may have added. */
  #hasNewerRecords = false
  /** The record that has last changed `written`, while `state` does not reflect that yet. */
  #unrestoredSeq: number | undefined = undefined
  /** `state` is still what the factory has returned. */
  #isFresh = true

  /** @param from with `start`, a snapshot is used only if the records before it are not */
  constructor(actor: StoredActor, from: 'snapshot' | 'start') {
    this.#actor = actor
    this.#from = from
    this.state = actor.fresh()
  }

  take({ kind, seq, atMs }: Omit<StoredRecord, 'body'>, commit: Commit, isChecked = false): void {
    const { definition } = this.#actor
    this.#hasNewerRecords ||= ((commit.converted ?? commit.state)?.version ?? 0) > definition.version
    if ((commit.events ?? commit.converted) !== undefined || kind === 'snapshot') this.#restoreWritten()
    if (this.seq === 0) this.snapshotSeq = seq - 1
    if (kind !== 'commit' || commit.converted !== undefined) this.replacedBy = undefined
    else if (this.hasData && (commit.state ?? commit.patch) !== undefined)
      this.replacedBy = { cause: commit.cause, atMs }
    if (kind !== 'commit' || commit.state !== undefined) this.hasLostBase = false
    else if (this.written !== undefined) this.hasLostBase ||= (seq - this.seq - 1) % numberingSpan !== 0
    if (kind === 'commit') {
      this.#isDeliveryStateWhole &&= isChecked || seq === this.seq + 1
      this.hasGap ||= !this.#isDeliveryStateWhole
    } else if (kind !== 'snapshot' || this.#usesSnapshot(seq, commit)) this.#restartAt(seq)
    else if (seq <= this.seq) return
    else {
      this.hasGap = this.#isDeliveryStateWhole = true
      this.deliveryState.clear()
    }
    this.seq = seq
    if (kind === 'end') return
    this.deliveryState.apply(commit)
    // A saved state does not depend on the states before it.
    if (commit.state !== undefined && commit.events === undefined && kind === 'commit')
      this.#failure = undefined
    try {
      if (commit.converted !== undefined) this.#takeConverted(commit.converted)
      else if (!this.hasGap && commit.patch !== undefined) this.#takePatch(commit.patch)
      else if (!this.hasGap && this.#failure === undefined) this.#apply(kind, commit)
    } catch (error) {
      this.#failure = { error }
      this.#hasNewerRecords ||= (commit.events ?? []).some(
        ([name, , version]) => !definition.events.has(name) || version > definition.eventVersion(name),
      )
    }
  }

  /**
   * @throws {Fault} `event-unknown` the definition has no such event · `event-failed` its function threw
   * @throws {Fault} `definition-differs` `upgrade-failed` a state of another version
   */
  check(): this {
    this.#restoreWritten()
    if (this.#failure !== undefined) throw this.#marked(this.#failure.error)
    if (!this.hasGap) return this
    const { id, definition } = this.#actor
    const fault = new Fault(
      'definition-differs',
      `Cannot recover "${id}": it has no snapshot for version ${definition.version} of "${definition.name}", and its earlier records are deleted`,
      { hint: 'Load the version that has written it, or a newer one with an upgrade.' },
    )
    throw this.#marked(fault)
  }

  /** A failure that newer code may not have gets the detail `needsNewerCode`. */
  #marked(error: unknown): unknown {
    if (!this.#hasNewerRecords) return error
    if (!Fault.is(error) || !hasTrait(error, 'incompatible')) return error
    const record = error.toJSON()
    return Fault.from({ ...record, details: { ...record.details, needsNewerCode: true } })
  }

  #usesSnapshot(seq: number, { state }: Commit): boolean {
    if (seq < this.seq || !isUsable(this.#actor.definition, state?.version ?? 0)) return false
    const error = this.#failure?.error
    // Events that the definition has dropped are as good as deleted. One that fails is a bug to report.
    const isUnreadable = Fault.is(error) && error.code !== 'event-failed'
    return this.#from === 'snapshot' || this.hasGap || seq > this.seq || isUnreadable
  }

  #restartAt(seq: number): void {
    if (!this.#isFresh) this.state = this.#actor.fresh()
    this.#isFresh = true
    this.written = this.#unrestoredSeq = undefined
    this.hasData = this.hasGap = this.lacksFields = false
    this.#failure = undefined
    this.#isDeliveryStateWhole = true
    this.conversion = 'none'
    this.#unconverted = this.addedFields = []
    this.snapshotSeq = seq
    this.deliveryState.clear()
  }

  #apply(kind: RecordKind, commit: Commit): void {
    const { state } = commit
    // A whole state needs no events. Its `$reverted` is for feeds and projections.
    const events = kind === 'whole' && state !== undefined ? undefined : commit.events
    const actor = this.#actor
    if (state === undefined && events === undefined) return
    this.hasData = true
    this.written = events === undefined && kind !== 'snapshot' ? state : undefined
    if (this.written !== undefined) return void (this.#unrestoredSeq = this.seq)
    // A new version without an `upgrade` declares that its events rebuild the state from the new factory.
    if (state !== undefined && (events === undefined || isUsable(actor.definition, state.version))) {
      const fresh = this.#takeFresh()
      const hasNewFields = this.#restoreSaved(state, fresh, this.seq)
      if (events !== undefined) this.state = initialState(this.state, fresh)
      else this.lacksFields = hasNewFields && kind === 'snapshot'
    }
    this.#isFresh = false
    for (const event of events ?? []) this.state = appliedTo(this.state, actor, this.seq, event)
  }

  #takePatch(patch: StatePatch): void {
    const { written, hasLostBase } = this
    if (hasLostBase) return
    // Later patches must not meet a state that is half changed.
    this.written = this.#unrestoredSeq = undefined
    try {
      if (written === undefined) throw new TypeError('No state precedes the patch')
      this.written = patchedState(written, patch)
      this.#unrestoredSeq = this.seq
    } catch (error) {
      throw Fault.wrap(error, 'frame-malformed', `Cannot apply record ${this.seq} of "${this.#actor.id}"`)
    }
  }

  /** Further patches may follow, so a conversion gets a copy of what it changes. */
  #restoreWritten(): void {
    const [written, seq] = [this.written, this.#unrestoredSeq]
    this.#unrestoredSeq = undefined
    if (written === undefined || seq === undefined) return
    try {
      const fresh = this.#takeFresh()
      let { data } = written
      if (written.version !== this.#actor.definition.version) data = copyData(data)
      else if (isPlainObject(data) && fieldsOf(fresh).some((field) => !Object.hasOwn(data as object, field)))
        data = { ...data }
      this.#restoreSaved({ ...written, data }, fresh, seq)
      this.lacksFields = false
    } catch (error) {
      this.#failure = { error }
    }
  }

  #takeFresh(): unknown {
    const fresh = this.#isFresh ? this.state : this.#actor.fresh()
    this.#isFresh = false
    return fresh
  }

  #restoreSaved(state: NonNullable<Commit['state']>, fresh: unknown, seq: number): boolean {
    const { definition } = this.#actor
    if (!definition.keepsState)
      this.#unconverted = state.version === definition.version ? fieldsOf(state.data) : []
    return this.#restore(state, fresh, fresh, seq)
  }

  /** @param values has the values of new fields @returns whether the factory has added fields */
  #restore(stored: NonNullable<Commit['state']>, fresh: unknown, values: unknown, seq: number): boolean {
    const { definition, id } = this.#actor
    const isEntityState = definition.isAtomic && definition.keepsState
    const isUpgrade = stored.version !== definition.version
    const valuesMax = isEntityState && isUpgrade ? valuesMaxAfter(stored.data) : storedValuesMost
    this.state = restoredState(this.#actor, seq, stored, fresh)
    this.removed = stored.removed
    this.addedFields = gainsFields(fresh, stored.removed)
      ? addNewFields(this.state, values, stored.removed)
      : []
    const hasNewFields = this.addedFields.length > 0
    if (isUpgrade) this.conversion = 'upgraded'
    else this.conversion = hasNewFields ? 'added-fields' : 'none'
    if (isEntityState && this.conversion !== 'none') checkConverted(this.state, id, valuesMax)
    return hasNewFields
  }

  #takeConverted(converted: NonNullable<Commit['state']>): void {
    const { definition, ignoresConversions = false } = this.#actor
    // An earlier version's conversion stays, because `upgrade` may no longer know what came before it.
    if (ignoresConversions && converted.version === definition.version) return
    if (!this.#isDeliveryStateWhole || !isUsable(definition, converted.version)) return
    const isReplayed = !this.hasGap && this.#failure === undefined && !definition.keepsState
    const { state: replayed, conversion } = this
    const defaults = this.#actor.fresh()
    this.hasGap = false
    this.hasData = true
    this.#isFresh = false
    this.#failure = undefined
    // A field that is newer than the conversion has gone through the events before it.
    const hasNewFields = this.#restore(
      converted,
      defaults,
      isReplayed ? pickFields(replayed, fieldsOf(defaults)) : defaults,
      this.seq,
    )
    this.lacksFields = hasNewFields && (this.lacksFields || !isReplayed)
    // The release that added a field may have had a bug in an event function, which a mere read must not make permanent.
    if (!isReplayed) this.#unconverted = []
    if (isPlainObject(this.state) && isPlainObject(replayed))
      this.state = { ...this.state, ...(pickFields(replayed, this.#unconverted) as object) }
    // After a rollback, no event function keeps the newer release's fields current, so a snapshot must not store them.
    if (isReplayed && conversion !== 'upgraded') this.state = pickFields(this.state, fieldsOf(replayed))
  }
}

/** Every reader refuses such a state, so the records stay as they are for a corrected release. */
function checkConverted(state: unknown, id: string, valuesMax: number): void {
  try {
    checkStorable(state, 'store the converted state', { valuesMax })
  } catch (error) {
    throw new Fault('upgrade-failed', `Cannot recover "${id}": ${describeThrown(error).message}`, {
      hint: 'Correct upgrade or state(). The stored state is unchanged.',
      cause: error,
    })
  }
}

/** Whether the definition can read or upgrade state of this version. */
function isUsable({ version, spec }: ActorDefinition, written: number): boolean {
  return version === written || (version > written && spec.upgrade !== undefined)
}

function restoredState(
  { definition, id }: ReplayOf,
  seq: number,
  { version, data }: { readonly version: number; readonly data: unknown },
  fresh: unknown,
): unknown {
  if (version === definition.version) return data
  if (!isUsable(definition, version)) {
    throw new Fault(
      'definition-differs',
      `Cannot recover "${id}": record ${seq} has a state of version ${version}, and version ${definition.version} of "${definition.name}" is loaded`,
      { hint: 'Load the same version, or a newer one with an upgrade.' },
    )
  }
  try {
    return checkedUpgrade(definition, data, version, fresh)
  } catch (error) {
    const attempt = `Cannot recover "${id}": cannot upgrade "${definition.name}" from version ${version}`
    // With its own code, a Fault of `upgrade` would look like the refusal of a message.
    throw Fault.is(error)
      ? new Fault('upgrade-failed', `${attempt}: ${error.message}`, { hint: error.hint, cause: error })
      : Fault.wrap(error, 'upgrade-failed', attempt)
  }
}

/** Refuses the results that only a mistake gives, before they replace good data. */
function checkedUpgrade(
  { spec, keepsState }: ActorDefinition,
  old: unknown,
  version: number,
  fresh: unknown,
): unknown {
  // The upgrade may change the old state in place.
  const shared = [...sharedPaths(old, fresh)]
  const hadNaN = fieldWithNaN(old) !== undefined
  const state = spec.upgrade?.(old, version)
  if (state instanceof Promise) throw new TypeError('upgrade must not be async')
  // Events can still replace what an upgrade has made of their initial state.
  if (!keepsState) return state
  if (state === undefined && isPlainObject(old)) throw new TypeError('upgrade has returned nothing')
  const lost = shared.find((path) => isLost(path, state, fresh))?.join('.')
  if (lost !== undefined)
    throw new TypeError(
      `upgrade has left out "${escapeText(lost, 64)}", which would reset its stored value; return that field too`,
    )
  const field = hadNaN ? undefined : fieldWithNaN(state)
  if (field !== undefined && fieldWithNaN(spec.state?.('key')) === undefined)
    throw new TypeError(
      `upgrade has put NaN into "${escapeText(field, 64)}"; the stored state may lack a field that it reads`,
    )
  return state
}

/** The fields that both values have, at any depth, each before its own fields. */
function* sharedPaths(old: unknown, fresh: unknown, above: readonly string[] = []): Generator<string[]> {
  const had = new Set(fieldsOf(old))
  for (const field of fieldsOf(fresh)) {
    if (!had.has(field) || memberOf(old, field) === undefined) continue
    yield [...above, field]
    yield* sharedPaths(memberOf(old, field), memberOf(fresh, field), [...above, field])
  }
}

/** An upgrade may replace an object by a value of another kind, and may return `undefined` where `state()` has it. */
function isLost([field = '', ...rest]: readonly string[], state: unknown, fresh: unknown): boolean {
  const [value, initial] = [memberOf(state, field), memberOf(fresh, field)]
  if (rest.length > 0) return isPlainObject(value) && isLost(rest, value, initial)
  return value === undefined && (initial !== undefined || !fieldsOf(state).includes(field))
}

function memberOf(state: unknown, field: string): unknown {
  return Reflect.get(Object(state) as object, field)
}

function fieldWithNaN(state: unknown): string | undefined {
  return isPlainObject(state) ? Object.keys(state).find((field) => Number.isNaN(state[field])) : undefined
}

/** Applies one event. @throws {Fault} `event-unknown` `event-failed` */
export function appliedTo(state: unknown, of: ReplayOf, seq: number, event: JournalEvent): unknown {
  const { definition, id } = of
  const current = upToDate(of, seq, event)
  if (current === undefined) return state
  const name = current[0]
  const payload = current[1]
  const apply = definition.events.get(name)
  if (apply === undefined) {
    throw new Fault(
      'event-unknown',
      `Cannot recover "${id}": record ${seq} has an event "${escapeText(name, 64)}" that "${definition.name}" does not have`,
      { hint: 'Load the version that wrote it, or add an upcast for it to the definition.' },
    )
  }
  try {
    const next = apply(state, payload)
    return next === undefined ? state : next
  } catch (error) {
    throw Fault.wrap(error, 'event-failed', `Cannot apply event "${name}" of record ${seq} to "${id}"`)
  }
}

/** An event in its current form; undefined if the definition skips it. @throws {Fault} `event-unknown` `event-failed` */
export function upToDate(
  { definition, id }: ReplayOf,
  seq: number,
  event: JournalEvent,
): readonly [name: string, payload: unknown, ...rest: unknown[]] | undefined {
  const { spec } = definition
  // Index instead of destructuring: this runs for every replayed event.
  const name = event[0]
  const version = event[2]
  const isKnown = definition.events.has(name)
  if (isKnown ? version === definition.eventVersion(name) : name === revertedEvent) return event
  if (spec.upcast === undefined) {
    if (!isKnown) return event
    throw new Fault(
      'event-unknown',
      `Cannot recover "${id}": record ${seq} has version ${version} of event "${name}", and the definition has version ${definition.eventVersion(name)}`,
      { hint: 'Give the definition an upcast from that version.' },
    )
  }
  try {
    const current = upcastOnce(spec, event)
    return current === undefined ? undefined : [current.name, current.payload]
  } catch (error) {
    throw Fault.wrap(error, 'event-failed', `Cannot upcast event "${name}" of record ${seq} of "${id}"`)
  }
}

/**
 * An `upcast` that edits in place would convert a repeated object once for each occurrence. So the result keeps the
 * event's shared objects only if it equals the result for a copy without them.
 */
function upcastOnce(
  spec: ActorDefinition['spec'],
  event: JournalEvent,
): { readonly name: string; readonly payload?: unknown } | undefined {
  const [name, payload, version, shared] = event
  const unshared = spec.upcast?.({ name, payload: payloadForReader(event), version })
  if (shared === undefined) return unshared
  try {
    const result = spec.upcast?.({ name, payload, version })
    return process.getBuiltinModule('node:util').isDeepStrictEqual(result, unshared) ? result : unshared
  } catch {
    // It has met an object that it had already converted.
    return unshared
  }
}
