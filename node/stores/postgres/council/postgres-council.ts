// The council on PostgreSQL. The database orders commands and grants leases, so there are no voters or elections.
import {
  commandTooLarge,
  full,
  stopped,
  votersUnchanged,
} from '../../../../runtime/cluster/council/council-faults.ts'
import { proposeTimeoutMsDefault } from '../../../../runtime/cluster/council/running-council.ts'
import { commandBytesMax } from '../../../../runtime/cluster/raft/entry.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { StateReplica } from '../../../cluster/consensus/state-replica.ts'
import { voterIdOf } from '../../../cluster/consensus/voter-id.ts'
import { CommandLog } from './command-log.ts'
import { Heartbeat } from './heartbeat.ts'
import type {
  CommitResult,
  Council,
  CouncilCounts,
  CouncilRole,
  CouncilWatcher,
  ProposeOptions,
} from '../../../../runtime/cluster/council/council.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { CouncilBackend } from './council-backend.ts'

/** Council requests that may wait for PostgreSQL on one node. */
export const storeRequestsMax = 4_096
const retryDelayMs = 100

export interface PostgresCouncilDeps {
  readonly backend: CouncilBackend
  readonly clock: Clock
  readonly machine: StateReplica
  readonly peer: string
  /** Makes the ids of proposals; by default, random UUIDs. */
  readonly newId?: () => string
  /** Handles a peer's council message. @returns false if it is malformed or unauthorized */
  receive(from: number, bytes: Uint8Array): boolean
}

export class PostgresCouncil implements Council {
  readonly self: number
  readonly term = 0
  readonly voters: readonly number[] = []
  readonly soleSinceMs: number = Infinity
  readonly storeLease: Heartbeat
  readonly #deps: PostgresCouncilDeps
  readonly #log: CommandLog
  readonly #watchers = new Set<CouncilWatcher>()
  #member = 0
  #requests = 0
  #messagesBad = 0
  #stopped: { readonly cause: Error | undefined } | undefined

  private constructor(deps: PostgresCouncilDeps) {
    const { backend, machine, peer } = deps
    this.#deps = deps
    this.self = voterIdOf(peer)
    this.#log = new CommandLog(backend, machine, {
      applied: (index) => this.#onApplied(index),
      failed: (fault) => this.#stop(fault),
    })
    if (backend.continuity !== undefined) backend.continuity.onLoss = (fault) => this.#stop(fault)
    this.storeLease = new Heartbeat({
      ...deps,
      log: this.#log,
      facts: () => machine.facts,
      member: () => this.#member,
    })
  }

  /** Loads the cluster state for the node of this name. @throws {Fault} `store-unavailable` `council-outdated` */
  static async start(name: string, deps: PostgresCouncilDeps): Promise<PostgresCouncil> {
    const council = new PostgresCouncil(deps)
    await council.#log.load(new StateReplica())
    council.storeLease.start()
    await council.storeLease.survey(name)
    return council
  }

  /** For an untrusted node, which loads the state in the background, once it has reached a trusted one. */
  static follow(deps: PostgresCouncilDeps): PostgresCouncil {
    const council = new PostgresCouncil(deps)
    council.storeLease.start()
    return council
  }

  /** The oldest trusted member. It only does housekeeping, so a moment with two leaders is harmless. */
  get leader(): number | undefined {
    const { backend, machine } = this.#deps
    const oldest = Iterator.from(machine.facts.members()).find(isTrusted)
    return oldest === undefined || !backend.isConnected ? undefined : voterIdOf(oldest.peer)
  }

  get role(): CouncilRole {
    if (this.#stopped !== undefined) return 'stopped'
    return this.leader === this.self ? 'leader' : 'follower'
  }

  get applied(): number {
    return this.#log.applied
  }

  get committed(): number {
    return this.#log.applied
  }

  get contactMs(): number {
    return this.storeLease.renewedMs(this.#member)
  }

  get counts(): CouncilCounts {
    const raftOnly = { messagesOut: 0, snapshotsTaken: 0, compactions: 0 }
    return { ...raftOnly, messagesBad: this.#messagesBad, applied: this.applied }
  }

  async propose(command: Uint8Array, options: ProposeOptions = {}): Promise<CommitResult> {
    if (command.length === 0 || command.length > commandBytesMax)
      throw commandTooLarge(command.length, commandBytesMax)
    return await this.#log.append(
      Buffer.from(command),
      (step) => this.#request('Cannot commit a command', step, options),
      this.#deps.newId?.(),
    )
  }

  async read(options: ProposeOptions = {}): Promise<number> {
    await this.#request('Cannot read the cluster state', this.#log.catchUp, options)
    return this.applied
  }

  prefetch(): void {
    // The next heartbeat retries.
    this.#log.catchUp().catch(() => undefined)
  }

  changeVoters(): Promise<void> {
    return Promise.reject(votersUnchanged('not-durable'))
  }

  transfer(): void {}

  receive(from: number, bytes: Uint8Array): void {
    if (!this.#deps.receive(from, bytes)) this.#messagesBad++
  }

  watch(watcher: CouncilWatcher): () => void {
    this.#watchers.add(watcher)
    return () => void this.#watchers.delete(watcher)
  }

  async stop(): Promise<void> {
    this.#stop(undefined)
  }

  #stop(cause: Error | undefined): void {
    if (this.#stopped !== undefined) return
    this.#stopped = { cause }
    this.#log.close()
    this.storeLease.close()
    this.#deps.backend.close?.()
    for (const watcher of this.#watchers) watcher.stopped?.(cause)
  }

  #onApplied(index: number): void {
    const member = this.#deps.machine.facts.memberByPeer(this.#deps.peer)?.number ?? 0
    if (member !== this.#member && member !== 0) void this.storeLease.beat()
    this.#member = member
    for (const watcher of this.#watchers) watcher.applied?.(index)
  }

  /** Retries a step until the timeout, which also applies to a step that hangs. */
  async #request<T>(attempted: string, step: () => Promise<T>, options: ProposeOptions): Promise<T> {
    if (this.#requests >= storeRequestsMax) throw full(attempted, this.#requests, true)
    const { clock } = this.#deps
    const { timeoutMs = proposeTimeoutMsDefault } = options
    const deadlineMs = clock.now() + timeoutMs
    const timeout = Promise.withResolvers<never>()
    const alarm = clock.alarm(deadlineMs, () => timeout.reject(new Error('The request timed out')))
    this.#requests++
    try {
      while (this.#stopped === undefined) {
        try {
          const result = await Promise.race([step(), timeout.promise])
          if (this.#stopped === undefined) return result
        } catch (cause) {
          if (Fault.is(cause) && cause.code === 'proposal-forbidden') throw cause
          if (clock.now() + retryDelayMs >= deadlineMs) throw unreachable(attempted, timeoutMs, cause)
          await pause(clock, retryDelayMs)
        }
      }
      throw stopped(attempted, this.#stopped.cause)
    } finally {
      this.#requests--
      alarm.cancel()
    }
  }
}

function unreachable(attempted: string, timeoutMs: number, cause: unknown): Fault {
  return new Fault('council-unreachable', `${attempted}: PostgreSQL was unavailable for ${timeoutMs} ms`, {
    hint: 'Check the database, then read the outcome before retrying.',
    outcome: 'unknown',
    cause,
  })
}
