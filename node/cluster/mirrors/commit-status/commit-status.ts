// Owns the commit status of this node's shards: which records may be uncommitted, and which copies equal this node's.
//
// Besides its appends in flight, an owner may have records that nobody has acknowledged: those of an earlier owner, and
// those of a failed append. An entity commits its own when it recovers, but a read does not activate it. So their streams
// are candidates: listed once for each ownership, and committed like recovered records when a read first needs them.
// A handoff passes the list on. A record that is still being synced is in no listing, and is a candidate too.
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import { holdersOf, inSyncMembers, shardIn } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { noteFor } from './handoff-notes.ts'
import { LateRecords } from './late-records.ts'
import { listInherited } from './list-inherited.ts'
import { initialStatus, isListed, nextStatus } from './shard-status.ts'
import { transfersAtOnceMax } from '../transfer-records.ts'
import { noRecords, typeIn } from './uncommitted-records.ts'
import { handoffNotesCall } from '../mirror-calls.ts'
import type { ClusterChange } from '../../../../runtime/cluster/state/change.ts'
import type { CommitReads, StreamScope, UncommittedRecord } from './commit-reads.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { ShardEvent, ShardStatus } from './shard-status.ts'
import type { Unit } from '../ownership.ts'

/** A read waits this long even if its timeout is shorter. */
export const inheritedWaitMs = 1_000

export interface CommitStatusDeps extends ReplicationContext {
  /** Resolves once the mirrors have the stream up to this number, or this node no longer owns it. */
  commit(id: string, seq: number): Promise<unknown>
}

interface Candidate {
  readonly id: string
  readonly key: string
  /** The appends of earlier owners' records that were in flight. */
  readonly storing: readonly Promise<unknown>[]
  committing: Promise<void> | undefined
}

export class CommitStatus implements CommitReads {
  matchVersion = 0
  readonly late: LateRecords
  readonly #deps: CommitStatusDeps
  /** By shard key. Only `apply` changes it. */
  readonly #shards = new Map<string, ShardStatus>()
  /** By type and by id, because that is how reads ask for them. */
  readonly #candidates = new Map<string, Map<string, Candidate>>()
  /** This node's number, if all its shards were found listed since the cluster's state last changed. */
  #allListedAs: number | undefined = undefined
  #listing: Promise<void> | undefined = undefined
  readonly #committingTypes = new Map<string, Promise<void>>()

  constructor(deps: CommitStatusDeps) {
    this.#deps = deps
    this.late = new LateRecords(deps)
  }

  statusOf(key: string): ShardStatus {
    return this.#shards.get(key) ?? initialStatus
  }

  apply(key: string, event: ShardEvent): void {
    this.#shards.set(key, nextStatus(this.statusOf(key), event))
    if (event.type === 'matched' || event.type === 'append-failed') this.matchVersion++
  }

  inFlight(type: string): ReadonlySet<UncommittedRecord> {
    return this.#deps.appends?.uncommitted.of(type) ?? noRecords
  }

  areCommitted(scope: StreamScope): boolean {
    if (!this.#isListed()) return false
    const candidates = this.#candidates.get(scope.type)
    return candidates === undefined || scope.paths?.some((path) => candidates.has(path)) === false
  }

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

  isMatched(key: string): boolean {
    const facts = this.#deps.facts()
    const owner = this.#deps.ownership.ofKey(key)?.member
    const replicas = facts.replicas(key)
    const members = inSyncMembers(facts, replicas)
    return (
      members.length === replicas.inSync.length &&
      members.every(({ number }) => number === owner || this.extraTypesOf(key, number) !== undefined)
    )
  }

  extraTypesOf(key: string, peer: number): ReadonlySet<string> | undefined {
    const { matched } = this.statusOf(key)
    return matched?.stamp === this.stampOf(key) ? matched.peers.get(peer) : undefined
  }

  stampOf(key: string): string {
    const { member = 0, epoch = 0 } = this.#deps.ownership.ofKey(key) ?? {}
    return `${member} ${epoch} ${this.#deps.facts().replicas(key).version} ${this.statusOf(key).failures}`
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

  /** The local journal may have a record of the stream that a mirror lacks. */
  add(key: string, id: string, ...appends: Promise<unknown>[]): void {
    invariant(shardIn(key) !== undefined, 'Only the streams of a shard are read without a recovery')
    const type = typeIn(id)
    const candidates = this.#candidates.get(type) ?? new Map<string, Candidate>()
    const storing = [...(candidates.get(id)?.storing ?? []), ...appends]
    this.#candidates.set(type, candidates.set(id, { id, key, storing, committing: undefined }))
  }

  /** The mirrors have the stream's last record. */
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
    if (unit !== undefined && this.#isOnlyCopy(unit)) this.apply(unit.key, { type: 'has-none', unit })
  }

  /** Call right before a handoff of these shards is proposed. */
  handOver(keys: readonly string[]): void {
    const { appends, calls, ownership } = this.#deps
    const units = keys.flatMap((key) => ownership.ofKey(key) ?? [])
    for (const unit of units) this.#applyNote(unit)
    const ids = [...this.#allCandidates().map(({ id }) => id), ...(appends?.uncommitted.ids() ?? [])]
    const idsByKey = Map.groupBy(ids, (id) => ownership.keyOf(id))
    const listed = units.filter((unit) => isListed(this.statusOf(unit.key), unit))
    for (const [member, some] of Map.groupBy(listed, ({ recipient = 0 }) => recipient)) {
      const notes = some
        .map((unit) => noteFor(this.statusOf(unit.key), unit, idsByKey.get(unit.key) ?? []))
        .filter((note) => note !== undefined)
      if (notes.length > 0) calls.ask(member, handoffNotesCall, notes).catch(() => undefined)
    }
  }

  #applyNote(unit: Unit): void {
    const { note } = this.statusOf(unit.key)
    if (note?.[1] !== unit.firstEpoch) return
    for (const id of note[2]) this.add(unit.key, id)
    this.#addLate([unit])
    this.apply(unit.key, { type: 'note-applied', unit })
  }

  #addLate(units: readonly Unit[]): void {
    for (const { key, id, ended } of this.late.of(units.map((unit) => unit.key))) this.add(key, id, ended)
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
    while (!this.areCommitted(scope)) {
      await this.#listAll()
      const all = this.#candidates.get(scope.type)
      const some = scope.paths?.flatMap((path) => all?.get(path) ?? [])
      await this.#commitAll(some ?? [...(all?.values() ?? [])])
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
      .filter((unit) => !isListed(this.statusOf(unit.key), unit))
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
    this.#addLate(units)
    for (const unit of units) this.apply(unit.key, { type: 'listing-began', unit })
    try {
      await listInherited(this.#deps, units, (key, id) => this.add(key, id))
    } catch (error) {
      for (const { key } of units) this.apply(key, { type: 'listing-failed' })
      throw error
    }
    for (const unit of units) this.apply(unit.key, { type: 'listing-ended', unit })
  }
}

function notReplicated(type: string, problem: string): Fault {
  return new Fault(
    'records-unreachable',
    `Cannot read "${type}": some records from before a failover must be replicated first, and ${problem}`,
    { hint: 'Retry, and check the replicas with "mirrors".' },
  )
}
