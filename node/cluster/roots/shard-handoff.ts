// Hands off reassigned shards. This node remains a shard's only writer until its `shed` commits.
//
// pausing:   no entity is activated, and the active ones pause between messages. Every handoff begins here.
// serving:   some work was too long for the pause, so the shard runs as before until the next attempt.
// releasing: the entities stop, and the shard goes to its new owner. It never serves here again, because its records
//            may have been downgraded and its mailboxes sent on.
import { batchMax } from '../../../runtime/cluster/commands/command.ts'
import { pause } from '../../../runtime/scheduling/pause.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import type { CommandResult } from '../../../runtime/cluster/commands/result.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterFacts, Shard } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'
import type { PauseRequest } from '../../entities/shard-pause.ts'

/** Poll interval while waiting for passivation. */
export const handoffRetryMs = 50
/** How long a moving shard waits for tasks and streams, on a node without a stop timeout. */
export const handoffGraceMsMax = 2_000
/** How long idle entities wait for the handlers of their shard in one attempt. */
const firstPauseMs = 250
/** The pause grows to this share of the time waited, so that a shard whose handlers always overlap still moves. */
const pauseShare = 1 / 16
/** Asks outlast this pause with their default timeout. `SlowMessageHold` deals with longer handlers. */
const longestPauseMs = 2_000
/** After a pause has failed, the shard serves for this many times as long. */
const servingPerPause = 3
const servingPollMs = 200
/** A sick node serves slowly, so its shards wait no longer than this for tasks, whatever its stop timeout is. */
const sickTaskWaitMs = 8_000

/** `ShardPause` on all threads. */
export interface ShardPauses {
  findBusy(requests: readonly PauseRequest[], stopLeftMs?: number): Promise<number[]>
  findHung(requests: readonly PauseRequest[]): Promise<number[]>
  pause(requests: readonly PauseRequest[]): Promise<number[]>
  finish(released: readonly number[]): Promise<unknown>
  /** Some shards are `serving` again. */
  reopened(): void
}

interface Handoff {
  readonly shard: number
  readonly sinceMs: number
  readonly isReturning: boolean
  phase: 'pausing' | 'serving' | 'releasing'
  nextAttemptMs: number
  /** From when a releasing shard's entities are stopped if they cannot be passivated. */
  stopMs: number
}

export interface ShardHandoffDeps {
  readonly clock: Clock
  facts(): ClusterFacts
  /** This node's member number, or 0 if it is not a member. */
  member(): number
  propose(command: Command): Promise<CommandResult>
  /** Paths of active and activating local entities. */
  entities(): Iterable<string>
  /** Passivates eligible entities and waits for the results. */
  passivate(shards: readonly number[]): Promise<void>
  /** Runs after passivation; a rejection postpones the release. */
  beforeRelease(shards: readonly Shard[]): Promise<void>
  /** Stops an entity that cannot be passivated. */
  stop(path: string): void
  /** Without them, a shard is released at once, and its idle entities wait for the busy ones. */
  pauses?(): ShardPauses | undefined
  isSick?(): boolean
}

export class ShardHandoff {
  /** The node's stop timeout, for which a shard also waits for its tasks and streams. */
  taskWaitMs: () => number | undefined = () => undefined
  readonly #deps: ShardHandoffDeps
  #handoffs = new Map<number, Handoff>()
  #forcedFromMs: number | undefined
  #stopsAtMs: number | undefined
  #isShedding = false
  #isClosed = false

  constructor(deps: ShardHandoffDeps) {
    this.#deps = deps
  }

  /** Called when the shard table changes. */
  changed(): void {
    if (this.#isShedding || this.#isClosed) return
    this.#isShedding = true
    // Defer until the change has been applied.
    this.#deps.clock.later(() => void this.#shedAll())
  }

  /** Whether this node still activates the entities of a shard that it hands off. */
  isServing(shard: number): boolean {
    return this.#handoffs.get(shard)?.phase === 'serving'
  }

  /** For a stopping node: entities start no work that would outlast this time on the node's clock. */
  finishWorkBy(deadlineMs: number): void {
    this.#stopsAtMs = deadlineMs
  }

  /** For a stopping node: after this time, shards no longer wait for long work. */
  forceAfter(delayMs: number): void {
    this.#forcedFromMs = this.#deps.clock.now() + delayMs
  }

  close(): void {
    this.#isClosed = true
  }

  async #shedAll(): Promise<void> {
    const { clock } = this.#deps
    while (this.#track().length > 0 && !this.#isClosed) {
      await this.#tryToPause()
      const releasing = this.#track().filter(({ shard }) => this.#handoffs.get(shard)?.phase === 'releasing')
      await this.#passivate(releasing)
      const active = this.#activeShards(releasing)
      const empty = releasing.filter(({ shard }) => !active.has(shard))
      if (!(await this.#shed(empty)) || active.size > 0)
        await pause(clock, releasing.length > 0 ? handoffRetryMs : servingPollMs)
    }
    this.#isShedding = false
  }

  /** Brings the handoffs up to date with the shard table, and returns their shards. */
  #track(): Shard[] {
    const due = this.#due()
    const nowMs = this.#deps.clock.now()
    const fresh = {
      sinceMs: nowMs,
      phase: 'pausing',
      nextAttemptMs: nowMs,
      stopMs: nowMs + handoffGraceMsMax,
    } as const
    this.#handoffs = new Map(
      due.map(({ shard, isReturning = false }) => [
        shard,
        this.#handoffs.get(shard) ?? { ...fresh, shard, isReturning },
      ]),
    )
    return due
  }

  async #tryToPause(): Promise<void> {
    const { clock } = this.#deps
    const isForced = this.#forcedFromMs !== undefined && clock.now() >= this.#forcedFromMs
    const pauses = isForced ? undefined : this.#deps.pauses?.()
    const overdue = pauses === undefined ? [] : await this.#findOverdue(pauses)
    const active = this.#activeShards(this.#due())
    for (const handoff of this.#handoffs.values())
      if (pauses === undefined || !active.has(handoff.shard) || overdue.includes(handoff.shard))
        handoff.phase = 'releasing'
    if (pauses !== undefined && this.#deps.isSick?.() === true) return await this.#releaseAfterTasks(pauses)
    const open = [...this.#handoffs.values()].filter(({ phase }) => phase !== 'releasing')
    if (pauses === undefined || open.length === 0) return

    const requests = open.map((handoff) => this.#requestFor(handoff))
    const busy = new Set(await pauses.findBusy(requests, this.#stopLeftMs()))
    for (const handoff of open)
      handoff.phase = busy.has(handoff.shard) || clock.now() < handoff.nextAttemptMs ? 'serving' : 'pausing'
    pauses.reopened()
    const pausing = open.filter(({ phase }) => phase === 'pausing')
    if (pausing.length > 0) await this.#pause(pausing, pauses)
  }

  /** On a sick node all handlers are slow, so no pause would succeed. An interrupted step would run again, though. */
  async #releaseAfterTasks(pauses: ShardPauses): Promise<void> {
    const handoffs = [...this.#handoffs.values()]
    const nowMs = this.#deps.clock.now()
    const requests = handoffs
      .filter(({ sinceMs }) => nowMs - sinceMs < sickTaskWaitMs)
      .map(({ shard }) => ({ shard, withinMs: sickTaskWaitMs, awaitsTasks: true }))
    const busy = new Set(await pauses.findBusy(requests))
    for (const handoff of handoffs) {
      const isBusy = busy.has(handoff.shard)
      if (handoff.phase !== 'releasing') handoff.phase = isBusy ? 'serving' : 'releasing'
      // An entity that was still loading can begin a step after its shard has stopped serving.
      if (isBusy) handoff.stopMs = nowMs + handoffGraceMsMax
    }
    pauses.reopened()
  }

  async #pause(handoffs: readonly Handoff[], pauses: ShardPauses): Promise<void> {
    const failed = new Set(await pauses.pause(handoffs.map((handoff) => this.#requestFor(handoff))))
    const nowMs = this.#deps.clock.now()
    // A shard may have been given back meanwhile.
    const due = new Set(this.#due().map(({ shard }) => shard))
    for (const handoff of handoffs) {
      if (failed.has(handoff.shard) || !due.has(handoff.shard)) {
        handoff.phase = 'serving'
        handoff.nextAttemptMs = nowMs + servingPerPause * this.#requestFor(handoff).withinMs
      } else {
        handoff.phase = 'releasing'
        handoff.stopMs = nowMs + handoffRetryMs
      }
    }
    await pauses.finish(handoffs.filter(({ phase }) => phase === 'releasing').map(({ shard }) => shard))
    pauses.reopened()
  }

  /** A release that is being rolled back must not keep its shards by hanging. Its healthy work gets the stop timeout. */
  async #findOverdue(pauses: ShardPauses): Promise<number[]> {
    const nowMs = this.#deps.clock.now()
    const late = [...this.#handoffs.values()].filter(
      ({ isReturning, phase, sinceMs }) =>
        isReturning && phase !== 'releasing' && nowMs - sinceMs >= handoffGraceMsMax,
    )
    if (late.length === 0) return []
    const hung = await pauses.findHung(late.map((handoff) => this.#requestFor(handoff)))
    const isOutOfTime = ({ sinceMs }: Handoff): boolean => nowMs - sinceMs >= (this.taskWaitMs() ?? 0)
    return [...hung, ...late.filter(isOutOfTime).map(({ shard }) => shard)]
  }

  #requestFor({ shard, sinceMs }: Handoff): PauseRequest {
    const waitedMs = this.#deps.clock.now() - sinceMs
    return {
      shard,
      withinMs: Math.min(longestPauseMs, Math.max(firstPauseMs, pauseShare * waitedMs)),
      awaitsTasks: waitedMs < (this.taskWaitMs() ?? handoffGraceMsMax),
      isUrgent: waitedMs >= (this.#stopLeftMs() ?? Infinity),
    }
  }

  #stopLeftMs(): number | undefined {
    return this.#stopsAtMs === undefined ? undefined : this.#stopsAtMs - this.#deps.clock.now()
  }

  #due(): Shard[] {
    const { facts, member } = this.#deps
    const own = member()
    return own === 0
      ? []
      : facts()
          .shards()
          .filter(({ from }) => from === own)
  }

  async #passivate(due: readonly Shard[]): Promise<void> {
    const { clock, entities, passivate, stop } = this.#deps
    const shards = due.map(({ shard }) => shard)
    if (this.#activeShards(due).size === 0) return
    await passivate(shards)
    const late = new Set(shards.filter((shard) => clock.now() >= (this.#handoffs.get(shard)?.stopMs ?? 0)))
    for (const path of entities()) if (late.has(this.#shardOf(path))) stop(path)
  }

  #shardOf(path: string): number {
    return shardOf(path, this.#deps.facts().shardGroups)
  }

  #activeShards(due: readonly Shard[]): Set<number> {
    if (due.length === 0) return new Set()
    const shards = new Set(due.map(({ shard }) => shard))
    return new Set(
      [...this.#deps.entities()].map((path) => this.#shardOf(path)).filter((shard) => shards.has(shard)),
    )
  }

  /**
   * Releases per owner, so that one stalled disk does not block the others.
   * @returns whether the release is applied, so that no retry delay is needed
   */
  async #shed(shards: readonly Shard[]): Promise<boolean> {
    const byOwner = Map.groupBy(shards.slice(0, batchMax), ({ owner }) => owner)
    const areGone = await Promise.all([...byOwner.values()].map((some) => this.#shedTo(some)))
    return areGone.some(Boolean)
  }

  async #shedTo(shards: readonly Shard[]): Promise<boolean> {
    try {
      await this.#deps.beforeRelease(shards)
      const marks = shards.map(({ shard, epoch }) => ({ shard, epoch }))
      const answer = await this.#deps.propose({ type: 'shed', member: this.#deps.member(), shards: marks })
      // The local replica may lag behind the response.
      return answer.type === 'counted' && this.#due().length === 0
    } catch {
      return false
    }
  }
}
