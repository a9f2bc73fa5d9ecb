// Delivery state rebuilt from commits: durable timers, unacknowledged messages, deduplication marks and recent idempotency keys.
import { RecentKeys } from './keys/recent-keys.ts'
import { internalKindOf } from './timers/internal-kinds.ts'
import { preparedTimer } from '../protocol/transaction-messages.ts'
import type { Commit, ReliableMessage, TimerChange } from '../contracts/commit.ts'
import type { InternalKind } from './timers/internal-kinds.ts'
import type { Prepared } from '../protocol/transaction-messages.ts'

/** An active durable timer. */
export type DurableTimer = Extract<TimerChange, { readonly name: string }>

/** A sender's highest handled sequence number. `sender` distinguishes successive actors at one path. */
export interface Handled {
  readonly sender: string
  readonly upTo: number
}

/** Senders, and receivers with nothing outstanding, in an actor's memory and snapshots. */
export const recentPeersMax = 32
/** Stands for the peers that have left those. No actor has this path. */
export const formerPeers = '$former'

export class DeliveryState {
  /** This actor's sender id, chosen at its first reliable send. */
  sender: string | undefined = undefined
  // Allocated lazily: most actors need none, and five empty maps would dominate their memory.
  #timers: Map<string, DurableTimer> | undefined = undefined
  #internal: Map<string, DurableTimer> | undefined = undefined
  #unacked: Map<string, ReliableMessage[]> | undefined = undefined
  #lastNumbers: Map<string, number> | undefined = undefined
  #handled: Map<string, Handled> | undefined = undefined
  keys: RecentKeys | undefined = undefined
  #unackedCount = 0

  /** The app's timers. */
  get timers(): ReadonlyMap<string, DurableTimer> {
    return this.#timers ?? nothing
  }

  /** Troupe's own records, which are stored as timers. No key is in both maps. */
  get internal(): ReadonlyMap<string, DurableTimer> {
    return this.#internal ?? nothing
  }

  /** Of both maps. */
  get timerCount(): number {
    return this.timers.size + this.internal.size
  }

  allTimers(): DurableTimer[] {
    return [...this.timers.values(), ...this.internal.values()]
  }

  timerAt(key: string): DurableTimer | undefined {
    return this.#timers?.get(key) ?? this.#internal?.get(key)
  }

  internalOf(kind: InternalKind): DurableTimer[] {
    return [...this.internal.values()].filter((record) => internalKindOf(record) === kind)
  }

  /** The change of a transaction that waits for its decision. */
  get prepared(): Prepared | undefined {
    return this.#internal?.get(preparedTimer)?.payload as Prepared | undefined
  }

  /** Unacknowledged messages by receiver, in sequence order. */
  get unacked(): ReadonlyMap<string, readonly ReliableMessage[]> {
    return this.#unacked ?? nothing
  }

  /** The last sequence number per receiver. */
  get lastNumbers(): ReadonlyMap<string, number> {
    return this.#lastNumbers ?? nothing
  }

  get handled(): ReadonlyMap<string, Handled> {
    return this.#handled ?? nothing
  }

  get isEmpty(): boolean {
    return (
      this.sender === undefined &&
      this.timerCount === 0 &&
      this.lastNumbers.size === 0 &&
      this.handled.size === 0 &&
      this.keys === undefined
    )
  }

  /**
   * Forgets the receivers that have acknowledged everything. Numbering for any of them continues above the highest of
   * their numbers, and `settled` tells a receiver that nothing is missing.
   */
  dropIdleReceivers(): void {
    const numbers = this.#lastNumbers
    if (numbers === undefined || numbers.size <= 2 * this.unacked.size + recentPeersMax) return
    let highest = 0
    for (const [to, last] of numbers)
      if (!this.unacked.has(to) && numbers.delete(to)) highest = Math.max(highest, last)
    numbers.set(formerPeers, highest)
  }

  lastNumberFor(to: string): number {
    return this.lastNumbers.get(to) ?? this.lastNumbers.get(formerPeers) ?? 0
  }

  /** Call once their marks are archived. The next snapshot leaves them out. */
  dropSenders(paths: readonly string[]): void {
    for (const path of paths) this.#handled?.delete(path)
    this.#mark([formerPeers, formerPeers, 1])
  }

  copy(): DeliveryState {
    const copy = new DeliveryState()
    copy.apply(this.capture())
    return copy
  }

  clear(): void {
    this.sender = undefined
    this.#timers = this.#internal = this.#unacked = this.#lastNumbers = this.#handled = this.keys = undefined
    this.#unackedCount = 0
  }

  /** Unix time at which the actor must be active after these commits: 0 for now, Infinity for never. */
  wakeMsAfter(commits: readonly Commit[]): number {
    if (commits.length === 0 && this.timerCount === 0 && this.unacked.size === 0) return Infinity
    if (commits.some(({ sent }) => sent !== undefined && sent.length > 0)) return 0
    if (this.unacked.size > 0) {
      const arrived = new Map(commits.flatMap((commit) => commit.arrived ?? []))
      for (const [to, messages] of this.unacked)
        if ((messages.at(-1)?.number ?? 0) > (arrived.get(to) ?? 0)) return 0
    }
    const changed = new Map<string, number>()
    for (const { timers = [] } of commits)
      for (const timer of timers) changed.set(timer.key, timer.name === undefined ? Infinity : timer.dueMs)
    let wakeMs = Infinity
    for (const dueMs of changed.values()) wakeMs = Math.min(wakeMs, dueMs)
    for (const { key, dueMs } of this.allTimers()) if (dueMs < wakeMs && !changed.has(key)) wakeMs = dueMs
    return wakeMs
  }

  get unackedCount(): number {
    return this.#unackedCount
  }

  apply(commit: Commit): void {
    for (const timer of commit.timers ?? []) this.#changeTimer(timer)
    if (commit.sender !== undefined) this.sender = commit.sender
    for (const message of commit.sent ?? []) this.#send(message)
    for (const [to, upTo] of commit.arrived ?? []) this.#arrived(to, upTo)
    for (const mark of commit.handled ?? []) this.#mark(mark)
    for (const row of commit.replies ?? []) (this.keys ??= new RecentKeys()).apply(row)
  }

  /** Returns one commit that rebuilds this state from empty. */
  capture(): Commit {
    if (this.isEmpty) return {}
    return {
      ...(this.sender === undefined ? {} : { sender: this.sender }),
      timers: this.allTimers(),
      sent: [...this.unacked.values()].flat(),
      arrived: this.#arrivals(),
      handled: [...this.handled].map(([from, { sender, upTo }]) => [from, sender, upTo] as const),
      replies: this.keys?.capture() ?? [],
    }
  }

  #changeTimer(timer: TimerChange): void {
    const isInternal = timer.name !== undefined && internalKindOf(timer) !== undefined
    if (timer.name === undefined || isInternal) this.#timers?.delete(timer.key)
    if (!isInternal) this.#internal?.delete(timer.key)
    if (timer.name === undefined) return
    if (isInternal) (this.#internal ??= new Map()).set(timer.key, timer)
    else (this.#timers ??= new Map()).set(timer.key, timer)
  }

  #mark([from, sender, upTo]: NonNullable<Commit['handled']>[number]): void {
    // The most recent sender goes last.
    this.#handled?.delete(from)
    ;(this.#handled ??= new Map()).set(from, { sender, upTo })
  }

  #send(message: ReliableMessage): void {
    const all = (this.#unacked ??= new Map<string, ReliableMessage[]>())
    const messages = all.get(message.to)
    if (messages === undefined) all.set(message.to, [message])
    else messages.push(message)
    this.#unackedCount++
    ;(this.#lastNumbers ??= new Map()).set(message.to, message.number)
  }

  #arrived(to: string, upTo: number): void {
    const waiting = this.unacked.get(to) ?? []
    const left = waiting.filter(({ number }) => number > upTo)
    this.#unackedCount -= waiting.length - left.length
    if (left.length > 0) this.#unacked?.set(to, left)
    else this.#unacked?.delete(to)
    if ((this.lastNumbers.get(to) ?? 0) < upTo) (this.#lastNumbers ??= new Map()).set(to, upTo)
  }

  /** Highest acknowledged number per receiver, so numbering continues when nothing is outstanding. */
  #arrivals(): (readonly [string, number])[] {
    return [...this.lastNumbers].map(([to, last]) => {
      const first = this.unacked.get(to)?.[0]
      return [to, first === undefined ? last : first.number - 1] as const
    })
  }
}

const nothing: ReadonlyMap<string, never> = new Map<string, never>()
