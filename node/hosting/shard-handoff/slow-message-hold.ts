// Lets a shard move although slow handlers keep overlapping in it. An entity does not start a message that is known to
// be slow while its shard waits; the message moves with the mailbox. The shard's other entities keep serving.
//
// A message waits in two cases:
// - Its handler has delayed this shard again and again, and every caller in the mailbox can afford the wait.
// - The node is stopping, and the work would not end before the deadline.
//
// Durations come from sampling the waiting shards, so a node without handoffs pays nothing for them.
import { closed, ended } from '../../../runtime/cell/cell-flags.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { extendQueuedAsks } from '../../../runtime/messaging/ask-extension.ts'
import { taskName } from '../../../runtime/protocol/call-message.ts'
import { handlerNameOf } from '../../../runtime/messaging/unknown-message.ts'
import { Deadline } from '../../../runtime/time/timer-queue.ts'
import { handlerAgeMs } from '../../../runtime/handlers/running-work.ts'
import { endHold, hold } from '../../../runtime/cell/hold.ts'
import { handoffStopMsMax, holdLapseMs, pollMs } from './timings.ts'
import type { Cell, Host } from '../../../runtime/cell/cell.ts'
import type { ShardGroups } from '../../../runtime/cluster/placement/shard-of.ts'
import type { Envelope } from '../../../runtime/protocol/envelope.ts'

/** The next run may take this many times as long as the longest one so far. */
const margin = 1.25

export interface WaitingShards {
  /** By shard, its entities on this thread. */
  readonly entities: ReadonlyMap<number, readonly Cell[]>
  readonly groups: ShardGroups
  /** On a stopping node: the time until its deadline. */
  readonly stopLeftMs?: number | undefined
}

/** A handler, a stream or a task. */
interface Run {
  /** The definition and the message that began it. */
  readonly kind: string
  readonly sinceMs: number
}

interface ShardWait {
  readonly sinceMs: number
  /** The kinds of slow handlers that have come again while the shard waited. */
  readonly recurring: Set<string>
}

export class SlowMessageHold {
  readonly #host: Host
  readonly #held = new Set<Cell>()
  /** By kind, the longest slow run that has ended. */
  readonly #longestMs = new Map<string, number>()
  /** By the activity or, for a handler, by its entity. They were running at the last sample. */
  #runs = new Map<object, Run>()
  #waits = new Map<number, ShardWait>()
  #groups: ShardGroups = new Map()
  #sampledMs = 0
  #stopsAtMs: number | undefined

  constructor(host: Host) {
    this.#host = host
  }

  /** Call repeatedly while shards wait. */
  sample({ entities, groups, stopLeftMs }: WaitingShards): void {
    const nowMs = this.#host.clock.now()
    const [runs, waits] = [this.#runs, this.#waits]
    this.#runs = new Map()
    this.#waits = new Map()
    for (const [shard, cells] of entities) {
      const wait = waits.get(shard) ?? { sinceMs: nowMs, recurring: new Set<string>() }
      this.#waits.set(shard, wait)
      for (const cell of cells) this.#noteRuns(cell, wait, runs, nowMs)
    }
    for (const [key, run] of runs) if (!this.#runs.has(key)) this.#noteEnd(run)
    this.#groups = groups
    this.#sampledMs = nowMs
    this.#stopsAtMs = stopLeftMs === undefined ? undefined : nowMs + stopLeftMs
    if (this.#host.postpones !== undefined) return
    this.#host.postpones = (cell) => this.#postpone(cell)
    this.#review()
  }

  isHolding(cell: Cell): boolean {
    return this.#held.has(cell)
  }

  #noteRuns(cell: Cell, wait: ShardWait, known: ReadonlyMap<object, Run>, nowMs: number): void {
    const note = (key: object, name: string, ageMs: number, delaysReply: boolean): void => {
      const run = known.get(key) ?? { kind: kindOf(cell, name), sinceMs: nowMs - ageMs }
      this.#runs.set(key, run)
      if (delaysReply && run.sinceMs > wait.sinceMs && nowMs - run.sinceMs >= handoffStopMsMax)
        wait.recurring.add(run.kind)
    }
    const { current } = cell
    // Without `failHandler` the entity only waits for its journal, which says nothing about the message.
    if (current !== undefined && cell.failHandler !== undefined)
      note(cell, current.name, handlerAgeMs(cell, nowMs) ?? 0, true)
    for (const activity of cell.extrasIfAny?.work?.activities.values() ?? []) {
      const { awaitedAs, startedBy } = activity
      if (awaitedAs !== undefined) note(activity, startedBy ?? awaitedAs, 0, startedBy === undefined)
    }
  }

  /** @returns whether the run was slow */
  #noteEnd({ kind, sinceMs }: Run): boolean {
    if (this.#sampledMs - sinceMs < handoffStopMsMax) return false
    this.#longestMs.set(kind, Math.max(this.#host.clock.now() - sinceMs, this.#longestMs.get(kind) ?? 0))
    return true
  }

  /** Called whenever an actor is free to take a message, so its last handler has ended. */
  #postpone(cell: Cell): boolean {
    const last = this.#runs.get(cell)
    this.#runs.delete(cell)
    if (last !== undefined && this.#noteEnd(last) && nextKindOf(cell) === last.kind)
      this.#waitOf(cell)?.recurring.add(last.kind)
    if (this.#longestMs.size === 0 || !this.#mustWait(cell)) return false
    hold(cell, 'slow-message')
    this.#held.add(cell)
    return true
  }

  #mustWait(cell: Cell): boolean {
    const kind = nextKindOf(cell)
    if (kind === undefined || (cell.flags & (closed | ended)) !== 0) return false
    const longestMs = this.#longestMs.get(kind)
    const wait = longestMs === undefined ? undefined : this.#waitOf(cell)
    if (longestMs === undefined || wait === undefined) return false
    const queued = cell.mailbox.peek(cell.mailbox.count)
    // The shard waits until the entity has taken a task's result.
    if (queued.some(({ name }) => name === taskName)) return false
    if (this.#stopsAtMs !== undefined && this.#host.clock.now() + margin * longestMs > this.#stopsAtMs) {
      void extendQueuedAsks(cell)
      return true
    }
    return wait.recurring.has(kind) && this.#canAllWait(cell, queued)
  }

  #waitOf(cell: Cell): ShardWait | undefined {
    return this.#host.isEntity(cell) ? this.#waits.get(shardOf(cell.path, this.#groups)) : undefined
  }

  /** Whether each ask would still be answered in time if the entity continued after the next review. */
  #canAllWait(cell: Cell, queued: readonly Envelope[]): boolean {
    let answeredMs = this.#host.clock.now() + 2 * pollMs.hold
    return queued.every((envelope) => {
      const { origin, from } = envelope
      answeredMs += margin * (this.#longestMs.get(kindOf(cell, handlerNameOf(envelope))) ?? 0)
      if (origin?.isAsk !== true || !origin.wanted) return true
      // An actor that asks may be running a handler for which this shard waits.
      return from === undefined && (origin.dueMs ?? 0) > answeredMs
    })
  }

  #review(): void {
    const { clock } = this.#host
    const hasLapsed = clock.now() - this.#sampledMs >= holdLapseMs
    if (hasLapsed) {
      this.#host.postpones = undefined
      for (const table of [this.#longestMs, this.#runs, this.#waits]) table.clear()
    }
    for (const cell of this.#held) {
      if (this.#mustWait(cell)) continue
      this.#held.delete(cell)
      endHold(cell, 'slow-message')
    }
    if (!hasLapsed) this.#host.timers.add(new Deadline(() => this.#review()), clock.now() + pollMs.hold)
  }
}

function nextKindOf(cell: Cell): string | undefined {
  const [next] = cell.mailbox.peek(1)
  return next === undefined ? undefined : kindOf(cell, handlerNameOf(next))
}

function kindOf({ definition }: Cell, message: string): string {
  return `${definition.name} ${message}`
}
