// Commits the records that this node has as a shard's owner, but that nobody may have acknowledged: those of an earlier
// owner, and those of a failed append. An entity commits its own when it recovers, but a read does not activate it.
//
// A baseline covers only committed records, so the candidates are the streams that this node has logged since its newest
// baseline. They are listed once for each ownership, and committed like recovered records when a read first needs them.
// A handoff passes the list on. A record that is still being synced is in no listing, and is a candidate too.
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { expired, within } from '../../../../runtime/scheduling/timeout.ts'
import { Fault } from '../../../../runtime/fault.ts'
import { holdersOf, shardIn } from '../../../../runtime/cluster/state/replica-set.ts'
import { listStreams, versionIn } from '../catch-up/stream-listing.ts'
import { HandoffNotes } from './handoff-notes.ts'
import { LateRecords } from './late-records.ts'
import { transfersAtOnceMax } from '../transfer-records.ts'
import { typeIn } from './uncommitted-records.ts'
import type { ClusterChange } from '../../../../runtime/cluster/state/change.ts'
import type { Listing, StreamPage } from '../catch-up/stream-listing.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { Unit } from '../ownership.ts'

/** A read waits this long even if its timeout is shorter. */
export const inheritedWaitMs = 1_000

export interface InheritedRecordsDeps extends ReplicationContext {
  /** Resolves once the replicas have the stream up to this number, or this node no longer owns it. */
  commit(id: string, seq: number): Promise<unknown>
}

/** Some or all streams of an entity type. */
export interface StreamScope {
  readonly type: string
  readonly paths?: readonly string[] | undefined
}

interface Candidate {
  readonly id: string
  readonly key: string
  /** The appends of earlier owners' records that were in flight. */
  readonly storing: readonly Promise<unknown>[]
  committing: Promise<void> | undefined
}

export class InheritedRecords {
  readonly notes: HandoffNotes
  readonly late: LateRecords
  readonly #deps: InheritedRecordsDeps
  /** By shard key, the first epoch of the ownership for which the candidates are known. */
  readonly #listed = new Map<string, number>()
  /** By type and by id. */
  readonly #candidates = new Map<string, Map<string, Candidate>>()
  /** This node's number, if all its shards were found listed since the cluster's state last changed. */
  #allListedAs: number | undefined = undefined
  #listing: Promise<void> | undefined = undefined
  /** The running commits, each for a type or for some streams, and since when there has always been one. */
  readonly #work = { count: 0, sinceMs: 0 }
  readonly #committingTypes = new Map<string, Promise<void>>()

  constructor(deps: InheritedRecordsDeps) {
    this.#deps = deps
    this.notes = new HandoffNotes(deps)
    this.late = new LateRecords(deps)
  }

  /** Whether a read of this node's own shards can show no such record. */
  areCommitted(scope: StreamScope): boolean {
    if (!this.#isListed()) return false
    const candidates = this.#candidates.get(scope.type)
    return candidates === undefined || scope.paths?.some((path) => candidates.has(path)) === false
  }

  /**
   * Call when a read has ended. The caller must then check that this node still owns the shards.
   * @throws {Fault} `records-unreachable`
   */
  async beforeShowing(scope: StreamScope, timeoutMs: number = 0): Promise<void> {
    const { clock } = this.#deps
    if (this.areCommitted(scope)) return
    const ms = Math.max(timeoutMs, inheritedWaitMs)
    const committing = this.#commitScope(scope).then(
      () => undefined,
      (error: unknown) => describeThrown(error).message,
    )
    const problem = await within(clock, { ms }, committing)
    if (problem !== undefined)
      throw notReplicated(scope.type, problem === expired ? 'a replica has not stored them yet' : problem)
  }

  /** The shards that have candidates. @throws {Fault} those of the journal */
  async uncommittedShards(): Promise<ReadonlySet<string>> {
    await this.#listAll()
    return new Set(this.#allCandidates().map(({ key }) => key))
  }

  /** @throws {Fault} those of the journal */
  async commitShards(keys: ReadonlySet<string>): Promise<void> {
    await this.#listAll()
    await this.#commitAll(this.#allCandidates().filter(({ key }) => keys.has(key)))
  }

  /** The local journal may have a record of the stream that a replica lacks. */
  add(key: string, id: string, ...appends: Promise<unknown>[]): void {
    const type = typeIn(id)
    const candidates = this.#candidates.get(type) ?? new Map<string, Candidate>()
    const storing = [...(candidates.get(id)?.storing ?? []), ...appends]
    this.#candidates.set(type, candidates.set(id, { id, key, storing, committing: undefined }))
  }

  /** The replicas have the stream's last record. */
  delete(id: string): void {
    const candidates = this.#candidates.get(typeIn(id))
    if (candidates?.delete(id) === true && candidates.size === 0) this.#candidates.delete(typeIn(id))
  }

  /** Call while a change is applied. Without one, a snapshot has skipped any number of them. */
  changed(change?: ClusterChange): void {
    if (change?.type === 'load-changed') return
    this.#allListedAs = undefined
    if (change?.type !== 'replicas-changed' || shardIn(change.key) === undefined) return
    const unit = this.#deps.ownership.ofKey(change.key)
    if (unit !== undefined && this.#isOnlyCopy(unit)) this.hasNone(unit)
  }

  /** The shard has no inherited records under this ownership, which saves listing them. */
  hasNone({ key, firstEpoch }: Unit): void {
    this.#listed.set(key, firstEpoch)
  }

  /** Call right before a handoff of these shards is proposed. */
  handOver(keys: readonly string[]): void {
    const { appends, ownership } = this.#deps
    const units = keys.flatMap((key) => ownership.ofKey(key) ?? [])
    for (const unit of units) this.#applyNote(unit)
    const ids = [...this.#allCandidates().map(({ id }) => id), ...(appends?.uncommitted.ids() ?? [])]
    const idsByKey = Map.groupBy(ids, (id) => ownership.keyOf(id))
    const listed = units.filter(({ key, firstEpoch }) => this.#listed.get(key) === firstEpoch)
    for (const [member, some] of Map.groupBy(listed, ({ recipient = 0 }) => recipient))
      this.notes.send(
        member,
        some
          .map((unit) => this.notes.noteFor(unit, idsByKey.get(unit.key) ?? []))
          .filter((note) => note !== undefined),
      )
  }

  #applyNote(unit: Unit): void {
    const ids = this.notes.take(unit)
    if (ids === undefined) return
    for (const id of ids) this.add(unit.key, id)
    this.#addLate([unit])
    this.#listed.set(unit.key, unit.firstEpoch)
  }

  #addLate(units: readonly Unit[]): void {
    for (const { key, id, ended } of this.late.of(keysOf(units))) this.add(key, id, ended)
  }

  #commitScope(scope: StreamScope): Promise<void> {
    const { type, paths } = scope
    if (paths !== undefined) return this.#commitUntilDone(scope)
    const running =
      this.#committingTypes.get(type) ??
      this.#commitUntilDone(scope).finally(() => this.#committingTypes.delete(type))
    this.#committingTypes.set(type, running)
    return running
  }

  async #commitUntilDone(scope: StreamScope): Promise<void> {
    if (this.#work.count++ === 0) this.#work.sinceMs = this.#deps.clock.now()
    try {
      while (!this.areCommitted(scope)) {
        await this.#listAll()
        const all = this.#candidates.get(scope.type)
        await this.#commitAll(
          scope.paths?.flatMap((path) => all?.get(path) ?? []) ?? [...(all?.values() ?? [])],
        )
      }
    } finally {
      this.#work.count--
    }
  }

  async #commitAll(candidates: readonly Candidate[]): Promise<void> {
    const queue = candidates.values()
    const commitRest = async (): Promise<void> => {
      for (const one of queue) await (one.committing ??= this.#commit(one))
    }
    await Promise.all(candidates.slice(0, transfersAtOnceMax).map(commitRest))
  }

  async #commit(candidate: Candidate): Promise<void> {
    const { journal, ownership, commit } = this.#deps
    const { id, key } = candidate
    const isCurrent = (): boolean => this.#candidates.get(typeIn(id))?.get(id) === candidate
    try {
      for (const append of candidate.storing) await append
      const { seq = 0 } = (await journal.head(id)) ?? {}
      // If the shard moves away meanwhile, its next owner lists the stream again.
      if (seq > 0 && isCurrent() && ownership.ofKey(key) !== undefined) await commit(id, seq)
      if (isCurrent()) this.delete(id)
    } finally {
      candidate.committing = undefined
    }
  }

  #allCandidates(): Candidate[] {
    return [...this.#candidates.values()].flatMap((candidates) => Array.from(candidates.values()))
  }

  #isListed(): boolean {
    const member = this.#deps.member()
    if (this.#allListedAs === member) return true
    for (const unit of this.#unlisted()) this.#applyNote(unit)
    if (this.#unlisted().length === 0) this.#allListedAs = member
    return this.#allListedAs === member
  }

  /** The shards that this node serves, and whose candidates it does not know. */
  #unlisted(): Unit[] {
    const { member, ownership } = this.#deps
    const facts = this.#deps.facts()
    const name = facts.member(member())?.name ?? ''
    return ownership
      .shardKeys()
      .flatMap((key) => ownership.ofKey(key) ?? [])
      .filter(({ key, firstEpoch }) => this.#listed.get(key) !== firstEpoch)
      .filter((unit) => facts.replicas(unit.key).inSync.includes(name) && !this.#isOnlyCopy(unit))
  }

  /** No other node can take the shard over without copying it from this one. */
  #isOnlyCopy({ key, member }: Unit): boolean {
    const facts = this.#deps.facts()
    const set = facts.replicas(key)
    return (
      set.split === undefined && holdersOf(set).length === 1 && set.inSync[0] === facts.member(member)?.name
    )
  }

  async #listAll(): Promise<void> {
    while (!this.#isListed())
      await (this.#listing ??= this.#list(this.#unlisted()).finally(() => (this.#listing = undefined)))
  }

  async #list(units: readonly Unit[]): Promise<void> {
    const { facts, member } = this.#deps
    this.#addLate(units)
    const name = facts().member(member())?.name ?? ''
    const sinceOf = ({ key }: Unit): number => facts().newestBaselineOf(shardIn(key) ?? -1, name) ?? 0
    const { known = [], unknown = [] } = Object.groupBy(units, (unit) =>
      sinceOf(unit) > 0 ? 'known' : 'unknown',
    )
    const since = known.map(sinceOf)
    const changed = { type: 'changed', keys: keysOf(known), since, from: Math.min(...since) } as const
    const whole = known.length === 0 || (await this.#addListed(known, changed)) ? unknown : units
    if (whole.length > 0) await this.#addListed(whole, { type: 'all', keys: keysOf(whole), after: '' })
    for (const { key, firstEpoch } of units) this.#listed.set(key, firstEpoch)
  }

  /** @returns false if a part of the log is unreadable */
  async #addListed(units: readonly Unit[], listing: Listing): Promise<boolean> {
    const byKey = new Map(units.map((unit) => [unit.key, unit]))
    const marks = new Map<string, string>()
    let next: StreamPage['next'] = listing
    while (typeof next === 'object') {
      const page: StreamPage = await listStreams(this.#deps, next)
      for (const [id, mark] of page.streams) marks.set(id, mark)
      next = page.next
    }
    for (const [id, mark] of marks) {
      const unit = byKey.get(this.#deps.ownership.keyOf(id) ?? '')
      const { epoch } = versionIn(mark)
      // An entity that has written under this ownership had recovered first.
      if (unit !== undefined && !(epoch >= unit.firstEpoch && epoch <= unit.lastEpoch)) this.add(unit.key, id)
    }
    return next === 'end'
  }
}

function keysOf(units: readonly Unit[]): string[] {
  return units.map(({ key }) => key)
}

function notReplicated(type: string, problem: string): Fault {
  return new Fault(
    'records-unreachable',
    `Cannot read "${type}": some records from before a failover must be replicated first, and ${problem}`,
    { hint: 'Retry, and check the replicas with "mirrors".' },
  )
}
