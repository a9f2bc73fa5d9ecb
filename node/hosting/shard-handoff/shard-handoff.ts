// Drives the handoffs of reassigned shards. This node is a shard's only writer until the council commits its `shed`.
import { batchMax } from '../../../runtime/cluster/commands/command.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { newHandoff, nextHandoff } from './phase.ts'
import {
  handoffGraceMsMax,
  handoffRetryMs,
  indexShareOfStop,
  pauseMsAfter,
  pollMs,
  sickTaskWaitMs,
} from './timings.ts'
import type { Handoff, HandoffEvent } from './phase.ts'
import type { CommandResult } from '../../../runtime/cluster/commands/result.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterFacts, Shard } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'
import type { PauseRequest } from './shard-pause.ts'

/** `ShardPause` on all threads. */
export interface ShardPauses {
  findBusy(requests: readonly PauseRequest[], stopLeftMs?: number): Promise<number[]>
  findHung(requests: readonly PauseRequest[]): Promise<number[]>
  pause(requests: readonly PauseRequest[]): Promise<number[]>
  finish(closing: readonly number[]): Promise<unknown>
  /** Some shards are `serving` again. */
  reopened(): void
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
  /** Runs after passivation; a rejection postpones the commit. */
  beforeRelease(shards: readonly Shard[]): Promise<void>
  /** Stops an entity that cannot be passivated. */
  stop(path: string): void
  /** Without them, a shard closes at once, and its idle entities wait for the busy ones. */
  readonly pauses?: ShardPauses
  isSick?(): boolean
}

export class ShardHandoff {
  /** The node's stop timeout, for which a shard also waits for its tasks and streams. */
  taskWaitMs: () => number | undefined = () => undefined
  /** The shards whose new owners could not answer queries yet. Never rejects. */
  findUnindexed: ((shards: readonly Shard[]) => Promise<number[]>) | undefined = undefined
  readonly #deps: ShardHandoffDeps
  #handoffs = new Map<number, Handoff>()
  #forcedFromMs: number | undefined
  #stopsAtMs: number | undefined
  #awaitsIndexesUntilMs: number | undefined
  #isRunning = false
  #isClosed = false

  constructor(deps: ShardHandoffDeps) {
    this.#deps = deps
  }

  /** Called when the shard table changes. */
  changed(): void {
    if (this.#isRunning || this.#isClosed) return
    this.#isRunning = true
    // Defer until the change has been applied.
    this.#deps.clock.later(() => void this.#run())
  }

  /** Whether this node still activates the entities of a shard that it hands off. */
  isServing(shard: number): boolean {
    return this.#handoffs.get(shard)?.phase === 'serving'
  }

  /** For a stopping node: entities start no work that would outlast this time on the node's clock. */
  finishWorkBy(deadlineMs: number): void {
    this.#stopsAtMs = deadlineMs
    const nowMs = this.#deps.clock.now()
    this.#awaitsIndexesUntilMs = nowMs + (deadlineMs - nowMs) * indexShareOfStop
  }

  /** For a stopping node: after this time, shards no longer wait for long work. */
  forceAfter(delayMs: number): void {
    this.#forcedFromMs = this.#deps.clock.now() + delayMs
  }

  close(): void {
    this.#isClosed = true
  }

  async #run(): Promise<void> {
    while (this.#track().length > 0 && !this.#isClosed) {
      await this.#tryToClose()
      const closing = this.#track().filter(({ shard }) => this.#handoffs.get(shard)?.phase === 'closing')
      await this.#passivate(closing)
      const active = this.#activeShards(closing)
      const empty = closing.filter(({ shard }) => !active.has(shard))
      if (!(await this.#commit(empty)) || active.size > 0)
        await pause(this.#deps.clock, closing.length > 0 ? handoffRetryMs : pollMs.survey)
    }
    this.#isRunning = false
  }

  /** Brings the handoffs up to date with the shard table, and returns their shards. */
  #track(): Shard[] {
    const [due, known, nowMs] = [this.#due(), this.#handoffs, this.#deps.clock.now()]
    this.#handoffs = new Map()
    for (const { shard, isReturning = false } of due)
      this.#handoffs.set(shard, known.get(shard) ?? newHandoff(shard, isReturning, nowMs))
    return due
  }

  /** The only place where a phase changes. */
  #apply(handoffs: readonly Handoff[], eventOf: (shard: number) => HandoffEvent): void {
    const nowMs = this.#deps.clock.now()
    for (const one of handoffs) this.#handoffs.set(one.shard, nextHandoff(one, eventOf(one.shard), nowMs))
  }

  #inPhase(...phases: Handoff['phase'][]): Handoff[] {
    return [...this.#handoffs.values()].filter(({ phase }) => phases.includes(phase))
  }

  async #tryToClose(): Promise<void> {
    const isForced = this.#forcedFromMs !== undefined && this.#deps.clock.now() >= this.#forcedFromMs
    const pauses = isForced ? undefined : this.#deps.pauses
    if (pauses === undefined) return this.#apply(this.#inPhase('pausing', 'serving'), () => 'close')
    await this.#checkIndexes(pauses)
    const open = this.#readyToPause()
    const overdue = await this.#findOverdue(open, pauses)
    const active = this.#activeShards(this.#due())
    const unpaused = open.filter(({ shard }) => !active.has(shard) || overdue.includes(shard))
    this.#apply(unpaused, () => 'close')
    if (this.#deps.isSick?.() === true) return await this.#closeAfterTasks(pauses)
    await this.#survey(this.#readyToPause(), pauses)
    await this.#pause(this.#inPhase('pausing'), pauses)
  }

  #readyToPause(): Handoff[] {
    return this.#inPhase('pausing', 'serving').filter(({ indexWaitEndsMs }) => indexWaitEndsMs === undefined)
  }

  /** Queries would fail on a new owner whose index is far behind, whereas this node still answers them. */
  async #checkIndexes(pauses: ShardPauses): Promise<void> {
    const nowMs = this.#deps.clock.now()
    const isUrgent =
      this.#forcedFromMs !== undefined ||
      nowMs > (this.#awaitsIndexesUntilMs ?? nowMs) ||
      this.#deps.isSick?.() === true
    const open = this.#inPhase('pausing', 'serving')
    const waiting = new Set(
      open.filter(({ indexWaitEndsMs = nowMs }) => nowMs < indexWaitEndsMs).map(({ shard }) => shard),
    )
    const asked = isUrgent ? [] : this.#due().filter(({ shard }) => waiting.has(shard))
    const unindexed = new Set(await this.findUnindexed?.(asked))
    this.#apply(open, (shard) => (unindexed.has(shard) ? 'unindexed' : 'indexed'))
    if (unindexed.size > 0) pauses.reopened()
  }

  async #survey(handoffs: readonly Handoff[], pauses: ShardPauses): Promise<void> {
    if (handoffs.length === 0) return
    const requests = handoffs.map((handoff) => this.#requestFor(handoff))
    const busy = new Set(await pauses.findBusy(requests, this.#stopLeftMs()))
    this.#apply(handoffs, (shard) => (busy.has(shard) ? 'busy' : 'quiet'))
    pauses.reopened()
  }

  async #pause(handoffs: readonly Handoff[], pauses: ShardPauses): Promise<void> {
    if (handoffs.length === 0) return
    const failed = new Set(await pauses.pause(handoffs.map((handoff) => this.#requestFor(handoff))))
    // A shard may have been given back meanwhile.
    const paused = new Set(this.#due().map(({ shard }) => shard)).difference(failed)
    this.#apply(handoffs, (shard) => (paused.has(shard) ? 'paused' : 'pause-failed'))
    await pauses.finish(handoffs.map(({ shard }) => shard).filter((shard) => paused.has(shard)))
    pauses.reopened()
  }

  /** On a sick node all handlers are slow, so no pause would succeed. An interrupted step would run again, though. */
  async #closeAfterTasks(pauses: ShardPauses): Promise<void> {
    const handoffs = [...this.#handoffs.values()]
    const requests = handoffs
      .filter(({ sinceMs }) => this.#deps.clock.now() - sinceMs < sickTaskWaitMs)
      .map(({ shard }) => ({ shard, withinMs: sickTaskWaitMs, awaitsTasks: true }))
    const busy = new Set(await pauses.findBusy(requests))
    this.#apply(handoffs, (shard) => (busy.has(shard) ? 'busy-while-sick' : 'close'))
    pauses.reopened()
  }

  /** A release that is being rolled back must not keep its shards by hanging. Its healthy work gets the stop timeout. */
  async #findOverdue(open: readonly Handoff[], pauses: ShardPauses): Promise<number[]> {
    const nowMs = this.#deps.clock.now()
    const late = open.filter(
      ({ isReturning, sinceMs }) => isReturning && nowMs - sinceMs >= handoffGraceMsMax,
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
      withinMs: pauseMsAfter(waitedMs),
      awaitsTasks: waitedMs < (this.taskWaitMs() ?? handoffGraceMsMax),
      isUrgent: waitedMs >= (this.#stopLeftMs() ?? Infinity),
    }
  }

  #stopLeftMs(): number | undefined {
    return this.#stopsAtMs === undefined ? undefined : this.#stopsAtMs - this.#deps.clock.now()
  }

  #due(): Shard[] {
    const [own, facts] = [this.#deps.member(), this.#deps.facts()]
    return own === 0 ? [] : facts.shards().filter(({ from }) => from === own)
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
   * Commits per owner, so that one stalled disk does not block the others.
   * @returns whether the commit is applied, so that no retry delay is needed
   */
  async #commit(shards: readonly Shard[]): Promise<boolean> {
    const byOwner = Map.groupBy(shards.slice(0, batchMax), ({ owner }) => owner)
    const areGone = await Promise.all([...byOwner.values()].map((some) => this.#commitTo(some)))
    return areGone.some(Boolean)
  }

  async #commitTo(shards: readonly Shard[]): Promise<boolean> {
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
