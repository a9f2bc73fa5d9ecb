// Drives the Raft core with a clock, a store and a transport, and applies committed entries.
import { commandTooLarge, ended, stopped } from './council-faults.ts'
import { Fault } from '../../faults/fault.ts'
import { decodeMessage, encodeMessage } from '../raft/message-codec.ts'
import { commandBytesMax } from '../raft/entry.ts'
import { isMessageAllowed } from '../raft/message-filter.ts'
import { countersPerIncarnation, Proposer } from './proposer.ts'
import { PendingReads } from './pending-reads.ts'
import { encodeChange } from '../raft/voter-change.ts'
import type {
  Council,
  CouncilCounts,
  CouncilOptions,
  CouncilRole,
  CouncilWatcher,
  CommitResult,
  ProposeOptions,
  VoterChange,
} from './council.ts'
import type { CouncilStore } from './council-store.ts'
import type { GateDeps } from '../raft/message-filter.ts'
import type { Message } from '../raft/message.ts'
import type { Output, Write } from '../raft/outbox.ts'
import type { Raft } from '../raft/raft.ts'
import type { Replica } from './replica.ts'
import type { Alarm, Clock } from '../../contracts/clock.ts'
import type { Snapshot } from '../raft/snapshot.ts'

/** Leaves time for at least two elections. */
export const proposeTimeoutMsDefault = 5_000
const fullDiskRetryMs = 500

export interface CouncilDeps {
  readonly options: CouncilOptions
  readonly raft: Raft
  readonly replica: Replica
  readonly store: CouncilStore | undefined
  /** The incarnation number, from 1. */
  readonly incarnation: number
}

export class RunningCouncil implements Council {
  readonly #options: CouncilOptions
  readonly #raft: Raft
  readonly #replica: Replica
  readonly #store: CouncilStore | undefined
  readonly #turns: TurnScheduler
  readonly #gate: GateDeps
  readonly #proposer: Proposer
  readonly #reader: PendingReads
  readonly #applier: EntryApplier
  readonly #watchers: CouncilWatchers
  readonly #counts = { messagesOut: 0, messagesBad: 0 }
  #writes: Write[] = []
  #sequence = 0
  #writing: Promise<void> | undefined
  #isStopped = false
  #cause: Error | undefined
  storageFault: Fault | undefined
  /** Ends the wait for the next attempt on a full disk. */
  #retryNow: () => void = () => {}

  constructor({ options, raft, replica, store, incarnation }: CouncilDeps) {
    this.#options = options
    this.#raft = raft
    this.#replica = replica
    this.#store = store
    this.#turns = new TurnScheduler(options.clock, () => this.#guarded(() => this.#turn()))
    this.#gate = { state: raft.state, couldVote: options.couldVote }
    this.#proposer = new Proposer(options.self, incarnation * countersPerIncarnation + 1)
    this.#proposer.observed(replica.lastCounter(options.self))
    this.#reader = new PendingReads(incarnation * countersPerIncarnation)
    this.#applier = new EntryApplier({
      options,
      raft,
      replica,
      proposer: this.#proposer,
      reader: this.#reader,
    })
    this.#watchers = new CouncilWatchers(replica.applied)
  }

  get self(): number {
    return this.#options.self
  }
  get role(): CouncilRole {
    return this.#isStopped ? 'stopped' : this.#raft.role
  }
  get leader(): number | undefined {
    return this.#isStopped ? undefined : this.#raft.leader
  }
  get term(): number {
    return this.#raft.term
  }
  get voters(): readonly number[] {
    return this.#raft.voters
  }
  get committed(): number {
    return this.#raft.commit
  }
  get applied(): number {
    return this.#replica.applied
  }
  get contactMs(): number {
    return this.#raft.contactAt(this.#now())
  }
  get soleSinceMs(): number {
    return this.#raft.soleSince
  }
  get counts(): CouncilCounts {
    return { ...this.#counts, ...this.#applier.counts, snapshotsTaken: this.#raft.snapshotsTaken }
  }

  propose(command: Uint8Array, options?: ProposeOptions): Promise<CommitResult> {
    const { length } = command
    if (length < 1 || length > commandBytesMax)
      return Promise.reject(commandTooLarge(length, commandBytesMax))
    return this.#propose('command', command.slice(), options)
  }

  async changeVoters(change: VoterChange, options?: ProposeOptions): Promise<void> {
    await this.#propose('voters', encodeChange(change), options)
  }

  #propose(kind: 'command' | 'voters', data: Uint8Array, options?: ProposeOptions): Promise<CommitResult> {
    if (this.#isStopped) return Promise.reject(stopped('Cannot commit a command', this.#cause))
    this.wake()
    return this.#proposer.add(kind, data, this.#now(), options?.timeoutMs ?? proposeTimeoutMsDefault)
  }

  read(options?: ProposeOptions): Promise<number> {
    if (this.#isStopped) return Promise.reject(stopped('Cannot read', this.#cause))
    this.wake()
    return this.#reader.add(this.#now(), options?.timeoutMs ?? proposeTimeoutMsDefault)
  }

  transfer(to: number): void {
    this.#guarded(() => this.#raft.transfer(to, this.#now()))
    this.wake()
  }

  receive(from: number, bytes: Uint8Array): void {
    if (this.#isStopped || this.storageFault !== undefined) return
    // Copy: decoded messages are views, and `bytes` is valid only during this call.
    const message = from === this.self ? undefined : decodeMessage(bytes.slice())
    if (message === undefined || !isMessageAllowed(this.#gate, from, message, this.#now())) {
      this.#counts.messagesBad++
      return
    }
    this.#guarded(() => this.#take(from, this.#admitted(from, message)))
    this.wake()
  }

  /** Filters out unauthorized proposals. */
  #admitted(from: number, message: Message): Message {
    const { admits } = this.#options
    if (message.type !== 'propose' || admits === undefined) return message
    const { admitted = [], turnedAway = [] } = Object.groupBy(message.proposals, ({ kind, data }) =>
      kind !== 'start' && admits(from, kind, data) ? 'admitted' : 'turnedAway',
    )
    this.#counts.messagesBad += turnedAway.length
    for (const { counter } of turnedAway) this.#forbid(from, counter)
    return { type: 'propose', proposals: admitted }
  }

  /**
   * Only an up-to-date leader rejects; any other drops the proposal, which is retried. The log resolves a proposal
   * that is already committed.
   */
  #forbid(from: number, counter: number): void {
    const isSure = this.#raft.hasLease(this.#now()) && this.applied === this.committed
    if (isSure && !this.#replica.hasTaken(from, counter))
      this.#send(from, { type: 'refused', counter, why: 'forbidden' })
  }

  #take(from: number, message: Message): void {
    if (message.type !== 'refused' && message.type !== 'index-is')
      return this.#raft.receive(from, message, this.#now())
    // Ignore responses from former leaders; the request is retried.
    if (from !== this.#raft.leader) return
    if (message.type === 'refused') this.#proposer.refused(message.counter, message.why, this.applied)
    else this.#reader.onReadIndex(message.id, message.index, this.applied)
  }

  watch(watcher: CouncilWatcher): () => void {
    return this.#watchers.add(watcher)
  }

  async stop(): Promise<void> {
    if (!this.#isStopped) {
      const { transferTarget: successor } = this.#raft
      if (successor !== undefined) this.transfer(successor)
      this.#guarded(() => this.#turn())
      this.#end(undefined)
    }
    await this.#writing
    await this.#store?.close()
  }

  wake(): void {
    if (!this.#isStopped) this.#turns.next()
  }

  /** Rule 38: an invariant violation stops this council instance, not the process. */
  #guarded(run: () => void): void {
    if (this.#isStopped) return
    try {
      run()
    } catch (error) {
      this.#end(error)
    }
  }

  #turn(): void {
    if (this.#isStopped) return
    const now = this.#now()
    if (this.storageFault !== undefined) {
      this.#proposer.expire(now, undefined)
      this.#reader.expire(now, undefined)
      return
    }
    if (now >= this.#raft.deadline()) this.#raft.tick(now)
    this.#sendPending(now)
    let output = this.#raft.take(now)
    this.#perform(output)
    // Without a store, writes complete at once and release their messages.
    while (this.#store === undefined && output.sequence > this.#sequence) {
      this.#sequence = output.sequence
      this.#raft.persisted(output.sequence, now)
      output = this.#raft.take(now)
      this.#perform(output)
    }
    if (this.#applier.turn(now)) this.wake()
    this.#proposer.expire(now, this.#raft.leader)
    this.#reader.expire(now, this.#raft.leader)
    this.#setAlarm()
    this.#watchers.notify(this)
  }

  /** Sends pending proposals and reads to the leader. */
  #sendPending(now: number): void {
    const { leader } = this.#raft
    if (leader === undefined) return
    const proposals = this.#proposer.due(this.#leadership(), now)
    const read = this.#reader.due(this.#leadership(), now)
    if (leader === this.self) {
      this.#raft.propose(proposals)
      if (read !== undefined) this.#raft.read(read, now)
      return
    }
    if (proposals.length > 0) this.#send(leader, { type: 'propose', proposals })
    if (read !== undefined) this.#send(leader, { type: 'ask-index', id: read })
  }

  #leadership(): number {
    return this.#raft.leader === undefined ? 0 : this.#raft.term
  }

  #perform(output: Output): void {
    for (const { to, message } of output.messages) {
      if (to === this.self) this.#take(to, message)
      else this.#send(to, message)
    }
    if (output.install !== undefined) this.#applier.install(output.install)
    if (output.writes.length === 0 || this.#store === undefined) return
    this.#writes.push(...output.writes)
    this.#sequence = output.sequence
    this.#writing ??= this.#write(this.#store)
  }

  #send(to: number, message: Message): void {
    this.#counts.messagesOut++
    this.#options.send(to, encodeMessage(message))
  }

  async #write(store: CouncilStore): Promise<void> {
    while (this.#writes.length > 0 && !this.#isStopped) {
      const writes = this.#writes
      const sequence = this.#sequence
      this.#writes = []
      try {
        await this.#writeWhenRoom(store, writes)
      } catch (error) {
        this.#writing = undefined
        return this.#end(error)
      }
      this.#guarded(() => {
        this.#raft.persisted(sequence, this.#now())
        this.#turn()
      })
    }
    this.#writing = undefined
  }

  /** Nothing that depends on the writes is sent before they are durable, so waiting is as safe as a slow disk. */
  async #writeWhenRoom(store: CouncilStore, writes: readonly Write[]): Promise<void> {
    for (;;) {
      try {
        await store.write(writes)
        this.storageFault = undefined
        return
      } catch (error) {
        if (store.isBroken || this.#isStopped || !Fault.is(error)) throw error
        this.storageFault = error
      }
      this.wake()
      const { promise, resolve } = Promise.withResolvers<void>()
      const alarm = this.#options.clock.alarm(this.#now() + fullDiskRetryMs, resolve)
      this.#retryNow = resolve
      await promise
      alarm.cancel()
    }
  }

  #setAlarm(): void {
    const leadership = this.#leadership()
    this.#turns.scheduleAt(
      Math.min(this.#raft.deadline(), this.#proposer.deadline(leadership), this.#reader.deadline(leadership)),
    )
  }

  #now(): number {
    return this.#options.clock.now()
  }

  #end(error: unknown): void {
    if (this.#isStopped) return
    this.#isStopped = true
    this.#cause = error === undefined ? undefined : ended(error)
    this.#turns.stop()
    this.#retryNow()
    this.#proposer.stop(this.#cause)
    this.#reader.stop(this.#cause)
    this.#watchers.stopped(this.#cause)
  }
}

export class TurnScheduler {
  readonly #clock: Clock
  readonly #turn: () => void
  #isNext = false
  #alarm: Alarm | undefined
  #alarmAt = Infinity

  constructor(clock: Clock, turn: () => void) {
    this.#clock = clock
    this.#turn = turn
  }

  /** Batches the input of one event loop turn into one message per peer and one sync. */
  next(): void {
    if (this.#isNext) return
    this.#isNext = true
    this.#clock.later(() => {
      this.#isNext = false
      this.#turn()
    })
  }

  /** Schedules a turn at `atMs` unless an earlier one is scheduled. */
  scheduleAt(atMs: number): void {
    if (atMs >= this.#alarmAt && this.#alarm !== undefined) return
    this.#alarm?.cancel()
    this.#alarmAt = atMs
    this.#alarm = atMs === Infinity ? undefined : this.#clock.alarm(atMs, () => this.#onTimer())
  }

  #onTimer(): void {
    this.#alarm = undefined
    this.#alarmAt = Infinity
    this.#turn()
  }

  stop(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
  }
}

export class CouncilWatchers {
  readonly #watchers = new Set<CouncilWatcher>()
  #notified = ''
  #notifiedApplied: number

  /** @param applied the initial index, which is not reported */
  constructor(applied: number) {
    this.#notifiedApplied = applied
  }

  /** @returns a function that unsubscribes */
  add(watcher: CouncilWatcher): () => void {
    this.#watchers.add(watcher)
    return () => void this.#watchers.delete(watcher)
  }

  notify(council: Council): void {
    const { applied } = council
    if (applied > this.#notifiedApplied) {
      this.#notifiedApplied = applied
      for (const watcher of this.#watchers) watcher.applied?.(applied)
    }
    const told = `${council.role} ${council.leader} ${council.term} ${council.voters.join()}`
    if (told === this.#notified) return
    this.#notified = told
    for (const watcher of this.#watchers) watcher.changed?.()
  }

  stopped(cause: Error | undefined): void {
    for (const watcher of this.#watchers) watcher.stopped?.(cause)
  }
}

/** Log growth since the last snapshot that triggers compaction. */
export const compactBytesDefault = 4_194_304
/**
 * Membership changes are too small to reach that size in years, yet every start and join replays them. So a log is also
 * compacted once it has this many entries, and one for so many bytes of the snapshot. The delay spares a burst, in which
 * a lagging member would need one snapshot after another.
 */
const longLog = { entries: 2_048, snapshotBytesPerEntry: 256, delayMs: 60_000 }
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
  readonly counts = { applied: 0, compactions: 0 }
  #longSinceMs: number | undefined

  constructor(deps: EntryApplierDeps) {
    this.#deps = deps
  }

  /** @returns whether another turn is needed: for more entries, or to write the snapshot */
  turn(nowMs: number): boolean {
    const { options, raft, replica, proposer, reader } = this.#deps
    const { log, commit } = raft.state
    const last = Math.min(commit, replica.applied + appliedAtOnceMax)
    while (replica.applied < last) {
      const entry = log.entry(replica.applied + 1)
      if (entry === undefined) throw new Error('A committed entry is missing from the log')
      const outcome = replica.apply(entry)
      this.counts.applied++
      if (entry.member === options.self) proposer.applied(entry, outcome)
    }
    reader.applied(replica.applied)
    return this.#compact(nowMs) || commit > last
  }

  /** Replaces the applied state with a snapshot from the leader. */
  install(snapshot: Snapshot): void {
    const { options, replica, proposer } = this.#deps
    replica.restore(snapshot)
    proposer.observed(replica.lastCounter(options.self))
    proposer.skipped(snapshot.index, (counter) => replica.hasTaken(options.self, counter))
  }

  #compact(nowMs: number): boolean {
    const { options, raft, replica } = this.#deps
    const { log } = raft.state
    const index = replica.applied
    const old = log.snapshot
    const [oldIndex, oldBytes] = [old?.index ?? 0, old?.state.length ?? 0]
    const isLong = index - oldIndex >= Math.max(longLog.entries, oldBytes / longLog.snapshotBytesPerEntry)
    this.#longSinceMs = isLong ? (this.#longSinceMs ?? nowMs) : undefined
    const isOverdue = nowMs - (this.#longSinceMs ?? nowMs) >= longLog.delayMs
    const isLarge =
      log.bytesAfter(oldIndex) >= Math.max(options.compactBytes ?? compactBytesDefault, oldBytes)
    if (index <= oldIndex || !(isLarge || isOverdue)) return false
    const term = log.term(index)
    if (term === undefined) return false
    raft.compact({ index, term, voters: log.votersAt(index), state: replica.snapshot() })
    this.#longSinceMs = undefined
    this.counts.compactions++
    return true
  }
}
