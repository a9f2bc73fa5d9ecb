// A ring buffer of lifecycle events, with live subscribers.
import type { Addressable } from '../../protocol/envelope.ts'
import type { Exit } from '../../protocol/exit.ts'

/** Events retained. Each keeps its actor from being collected; 4,096 measurably slowed spawning. */
export const eventsKeptMax = 1_024
/** Concurrent subscribers; each adds a call per event. */
export const followersMax = 64

/**
 * `failed` triggers supervision; `failed-ending` and `hook-failed` do not. `halted` ends an incarnation that did
 * not fail and will restart. `log` comes from `self.log`.
 */
export type EventKind = (typeof eventKinds)[number]

/** The kinds of events that are about nodes. */
export const nodeEventKinds = [
  'node-joined',
  'node-lost',
  'node-frozen',
  'node-thawed',
  'node-expelled',
  'council-stopped',
  'node-impaired',
  'node-recovered',
  'node-failed',
] as const

export const eventKinds = [
  'spawned',
  'started',
  'failed',
  'failed-ending',
  'halted',
  'backoff',
  'restarted',
  'stopped',
  'killed',
  'escalated',
  'suspended',
  'resumed',
  'moved-away',
  'snapshot-failed',
  'thread-lost',
  'moved-here',
  'stranded',
  'activated',
  'passivated',
  'quarantined',
  'hook-failed',
  ...nodeEventKinds,
  'certificate-ending',
  'file-unkept',
  'log',
] as const

/** The reason for a halt: the actor's own stop or kill, a sibling's restart, or an operator's request. */
export interface Halted {
  readonly by: 'itself' | 'sibling' | 'order'
  /** Who has killed it. */
  readonly operator?: string
  readonly exit: Exit
}

/** The subject's path is computed lazily. */
export interface LifecycleEvent {
  readonly seq: number
  readonly kind: EventKind
  readonly subject: Addressable
  /** Milliseconds since runtime start, as of the scheduler's last clock read. */
  readonly atMs: number
  readonly detail: unknown
}

/** Always enabled: emitting costs a few stores, and event objects are created on read. */
export class EventLog {
  // Parallel arrays indexed by `seq % eventsKeptMax`.
  readonly #kinds: EventKind[] = []
  readonly #subjects: (Addressable | undefined)[] = []
  readonly #times = new Float64Array(eventsKeptMax)
  readonly #details: unknown[] = []
  readonly #followers = new Set<(event: LifecycleEvent) => void>()
  readonly #nowMs: () => number
  #seq = 0

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Total events emitted. */
  get count(): number {
    return this.#seq
  }

  emit(kind: EventKind, subject: Addressable, detail?: unknown): void {
    const seq = this.#seq++
    const index = seq % eventsKeptMax
    const atMs = this.#nowMs()
    this.#kinds[index] = kind
    this.#subjects[index] = subject
    this.#times[index] = atMs
    this.#details[index] = detail
    if (this.#followers.size === 0) return
    const event: LifecycleEvent = { seq, kind, subject, atMs, detail }
    for (const follow of this.#followers) follow(event)
  }

  log(level: 'info' | 'warn' | 'error', subject: Addressable, message: string): void {
    this.emit('log', subject, { level, message })
  }

  /** The kept events in order, the oldest first. */
  recent(max: number = eventsKeptMax): LifecycleEvent[] {
    const from = Math.max(0, this.#seq - Math.min(max, eventsKeptMax))
    const events: LifecycleEvent[] = []
    for (let seq = from; seq < this.#seq; seq++) {
      const index = seq % eventsKeptMax
      const [kind, subject, atMs] = [this.#kinds[index], this.#subjects[index], this.#times[index]]
      if (kind === undefined || subject === undefined || atMs === undefined) continue
      events.push({ seq, kind, subject, atMs, detail: this.#details[index] })
    }
    return events
  }

  /** They still count. */
  remove(isRemoved: (event: LifecycleEvent) => boolean): void {
    for (const { seq } of this.recent().filter(isRemoved)) {
      this.#subjects[seq % eventsKeptMax] = undefined
      this.#details[seq % eventsKeptMax] = undefined
    }
  }

  /**
   * Subscribes to new events; false at the subscriber limit. The callback runs mid-transition, so it must not throw
   * or act on actors.
   */
  follow(follow: (event: LifecycleEvent) => void): boolean {
    if (this.#followers.size >= followersMax) return false
    this.#followers.add(follow)
    return true
  }

  unfollow(follow: (event: LifecycleEvent) => void): void {
    this.#followers.delete(follow)
  }
}
