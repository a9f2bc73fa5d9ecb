// The authoritative table of which thread hosts each root, kept on the main thread.
import { Fault } from '../../../runtime/faults/fault.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { findInAncestors, prefixesOf } from '../../../runtime/contracts/path.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { RestartType } from '../../../runtime/definitions/supervision.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { LossRecord } from '../thread-recovery/loss-policy.ts'
import type { ThreadMoveRequest } from '../thread-rpc/thread-protocol.ts'
import type { RootSpawnRequest } from './spawn-request.ts'

/**
 * `starting` until the root is in its thread · `settled` · `moving` from one thread to another · `returning` its thread was lost, and it is
 * being started again · `leaving` its cell has ended with a visit, whose record is not durable yet.
 */
export type HomeState = 'starting' | 'settled' | 'moving' | 'returning' | 'leaving'

/** A start that is retried on failure. */
export interface RespawnAttempt {
  /** An exit reported during the attempt. Only the spawn response tells whether the start itself failed. */
  exit: Exit | undefined
}

const noLosses: LossRecord = { losses: [], strikes: [] }

/** One root. */
export class HomeEntry {
  readonly top: string
  readonly order: RootSpawnRequest
  thread: number
  epoch: number
  state: HomeState = 'starting'
  /** The spawn has completed. Before that, a thread loss fails the spawn and the root is not respawned. */
  hasStarted = false
  /** Set while an entity's records are read for its worker, which has not heard of this home yet. */
  abandonRecovery: (() => void) | undefined = undefined
  /** Set once its cell has ended with a visit. Such an entity has sent no messages. */
  leavingSinceMs: number | undefined = undefined
  /** Failed over from a lost node: the start is retried and the name stays reserved. */
  isInherited = false
  /** Set while it respawns after a thread or node loss. */
  respawnAttempt: RespawnAttempt | undefined = undefined
  /** Determines whether it respawns after a thread loss. */
  restart: RestartType = 'transient'
  /** Cluster epoch of an anonymous root that was registered later. */
  claimed: number | undefined = undefined
  /** The move in progress. */
  move: ThreadMoveRequest | undefined = undefined
  /** The move in progress has captured it, so its old home returns messages. */
  isCaptured = false
  /** Whether lookups waited for its last move. */
  wasAwaited = false
  /** When it was moved last, by the main thread's clock. */
  movedMs: number | undefined = undefined
  losses: LossRecord = noLosses
  /** Called once, when it is settled or gone. */
  readonly #waiting: (() => void)[] = []
  /** Called once, when it has no home in this node any more. */
  #whenGone: (() => void)[] | undefined = []

  constructor(order: RootSpawnRequest, thread: number) {
    this.top = order.path
    this.order = order
    this.thread = thread
    this.epoch = order.epoch
  }

  get home(): Home {
    return { top: this.top, thread: this.thread, epoch: this.epoch }
  }

  /** Entities are reactivated by their next message instead of being respawned. */
  get isEntity(): boolean {
    return this.order.idleMs !== undefined
  }

  /** Calls at once if it is settled. */
  whenSettled(run: () => void): void {
    if (this.state === 'settled') run()
    else this.#waiting.push(run)
  }

  /** Calls at once if it is gone. */
  whenGone(run: () => void): void {
    if (this.#whenGone === undefined) run()
    else this.#whenGone.push(run)
  }

  /** A move that has been ordered keeps its state, and fails because the cell has ended. */
  beginLeaving(nowMs: number): void {
    this.leavingSinceMs = nowMs
    if (this.state === 'settled') this.state = 'leaving'
  }

  gone(): void {
    const waiting = this.#whenGone ?? []
    this.#whenGone = undefined
    this.abandonRecovery?.()
    for (const run of waiting) run()
  }

  settle(): void {
    // A move that has failed because the cell had ended.
    if (this.leavingSinceMs !== undefined && this.#whenGone !== undefined)
      return void (this.state = 'leaving')
    this.state = 'settled'
    this.wasAwaited = this.isCaptured && this.#waiting.length > 0
    this.isCaptured = false
    for (const run of this.#waiting.splice(0)) run()
  }
}

export class HomeTable {
  readonly #entries = new Map<string, HomeEntry>()
  #lastEpoch = 0
  /** Whether a thread has not been lost. */
  isRunning: (thread: number) => boolean = () => true
  /** Whether the cluster has a root at this path, below an entity's. */
  isNested: (path: string) => boolean = () => false
  /** Called when the last root of a thread has ended or gone. */
  emptied: (thread: number) => void = () => undefined
  /** Called when an entity has no home any more, with how it ended if that is known. */
  released: (entry: HomeEntry, exit: Exit | undefined) => void = () => undefined
  /** Called when a root has a home in this node. */
  begun: (entry: HomeEntry) => void = () => undefined
  /** Called when a root has no home any more. */
  ended: (entry: HomeEntry) => void = () => undefined
  readonly #counts = new Map<number, number>()
  /** Root paths by prefix: `bank` maps to `bank/ada`. */
  readonly #below = new Map<string, Set<string>>()

  /** Higher than all earlier epochs, so a new home supersedes cached routes for the same path. */
  get nextEpoch(): number {
    return this.#lastEpoch + 1
  }

  get count(): number {
    return this.#entries.size
  }

  entries(): IterableIterator<HomeEntry> {
    return this.#entries.values()
  }

  get(rootPath: string): HomeEntry | undefined {
    return this.#entries.get(rootPath)
  }

  /** @throws {Fault} `name-taken` */
  claim(order: RootSpawnRequest, thread: number): HomeEntry {
    if (this.#entries.has(order.path)) throw nameTaken(order.path)
    const entry = new HomeEntry(order, thread)
    this.#lastEpoch = Math.max(this.#lastEpoch, entry.epoch)
    this.#entries.set(entry.top, entry)
    this.#count(thread, 1)
    for (const prefix of prefixesOf(entry.top)) {
      const below = this.#below.get(prefix)
      if (below === undefined) this.#below.set(prefix, new Set([entry.top]))
      else below.add(entry.top)
    }
    this.begun(entry)
    return entry
  }

  /** Removes a root and resumes the lookups that wait for it. */
  release(entry: HomeEntry, exit?: Exit): void {
    if (this.#entries.get(entry.top) !== entry) return
    this.#entries.delete(entry.top)
    this.#count(entry.thread, -1)
    for (const prefix of prefixesOf(entry.top)) {
      const below = this.#below.get(prefix)
      below?.delete(entry.top)
      if (below?.size === 0) this.#below.delete(prefix)
    }
    if (entry.isEntity) this.released(entry, exit)
    this.ended(entry)
    entry.gone()
    entry.settle()
  }

  /** The root with the longest path that is a prefix of `path`; undefined if that root is on another node. */
  under(path: string): HomeEntry | undefined {
    return (
      findInAncestors(
        path,
        (above) => this.#entries.get(above) ?? (this.isNested(above) ? null : undefined),
      ) ?? undefined
    )
  }

  /** Resolves a path, waiting until its root has a home. */
  resolve(path: string, answer: (home: Home | undefined) => void): void {
    const entry = this.under(path)
    if (entry === undefined) answer(undefined)
    else if (this.#isThere(entry)) answer(entry.home)
    else entry.whenSettled(() => this.resolve(path, answer))
  }

  /** A moving root accepts messages until it is captured. Two movers could otherwise wait for each other. */
  #isThere({ state, thread, isCaptured }: HomeEntry): boolean {
    return state === 'settled' || (state === 'moving' && !isCaptured && this.isRunning(thread))
  }

  /** Roots whose path is a prefix or an extension of this path. They all share a thread. */
  colocatedWith(path: string): HomeEntry[] {
    const above = prefixesOf(path).flatMap((prefix) => this.#entries.get(prefix) ?? [])
    const below = [...(this.#below.get(path) ?? [])].flatMap((rootPath) => this.#entries.get(rootPath) ?? [])
    return [...above, ...below]
  }

  hasColocated(path: string): boolean {
    return this.#below.has(path) || prefixesOf(path).some((prefix) => this.#entries.has(prefix))
  }

  on(thread: number): HomeEntry[] {
    return [...this.#entries.values()].filter((entry) => entry.thread === thread)
  }

  /** Applies a move, unless the epoch is stale. */
  change(entry: HomeEntry, from: number, to: number): boolean {
    if (this.#entries.get(entry.top) !== entry || entry.epoch !== from) return false
    invariant(to >= 0, 'A root was assigned an invalid thread')
    this.rehome(entry, to)
    // A move implies that the root has started.
    entry.hasStarted = true
    return true
  }

  /** Assigns a new home unconditionally. */
  rehome(entry: HomeEntry, to: number): void {
    this.#count(entry.thread, -1)
    this.#count(to, 1)
    entry.thread = to
    entry.epoch++
    this.#lastEpoch = Math.max(this.#lastEpoch, entry.epoch)
  }

  countOn(thread: number): number {
    return this.#counts.get(thread) ?? 0
  }

  #count(thread: number, by: number): void {
    const count = this.countOn(thread) + by
    if (count === 0) {
      this.#counts.delete(thread)
      this.emptied(thread)
    } else this.#counts.set(thread, count)
  }
}

export function nameTaken(path: string): Fault {
  return new Fault('name-taken', `Cannot spawn "${path}": an actor lives there already`, {
    hint: 'Choose another name, or stop the one that lives there and wait for its end.',
  })
}
