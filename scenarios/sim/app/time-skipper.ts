// Passes days of a simulated app's time, by moving the wall clock from one stored timer to the next.
//
// Before each jump the cluster is healthy and all work has ended, so that a jump never makes anything time out. The
// monotonic clock stays, and with it heartbeats and volatile timers. To the nodes a jump looks like a suspended machine:
// they renew their leases, and then find timers due.
import { ActorTimer } from '../../../runtime/handlers/actor-timer.ts'
import { stuckWorkOf, unexpected, workOf } from '../../testing/app/node-work.ts'
import { isConverged } from '../health.ts'
import { isFromBadRelease, isStuckForGood } from './bad-release.ts'
import { hint, note } from './timeline.ts'
import type { WakeTime } from '../../../runtime/contracts/journal.ts'
import type { Durable } from '../../../runtime/durable/durable.ts'
import type { Arena } from '../workloads/story.ts'

/** Separate due times that one `skip` of a simulation passes. */
export const skipJumpsMax = 2_000
const restTimeoutMs = 180_000
/** Stuck work gets this long to succeed in a retry, since its cause may have been an outage of a service. */
const stuckTimeoutMs = 90_000
const pollMs = 50
/** A volatile timer that is longer than this was probably meant to be durable. */
const longTimerMs = 60_000
/** Waiting this long costs less than a jump. */
const shortWaitMs = 500
/** Each of the seed's faults happens again at one of this many first jumps, so that later work meets faults too. */
const troubledJumps = 12
/** Those faults begin within this time after the timers have fired. */
const faultSpreadMs = 100

export interface SkipperDeps {
  /** The entity types and paths whose stuck work a jump may leave behind. */
  readonly allowStuck: readonly string[]
  /** Something outside the cluster that is under way, such as a request. */
  outsideWork(): string | undefined
  jumped(): void
}

interface Skip extends PromiseWithResolvers<void> {
  readonly untilMs: number
  readonly lastJump: number
}

export class TimeSkipper {
  /** Set while the workload runs. */
  repeatsFaults = false
  readonly #arena: Arena
  readonly #deps: SkipperDeps
  /** Concurrent skips overlap, as concurrent sleeps do. */
  readonly #skips = new Set<Skip>()
  readonly #hintedTimers = new Set<string>()
  #jumps = 0
  #timerJumps = 0

  constructor(arena: Arena, deps: SkipperDeps) {
    this.#arena = arena
    this.#deps = deps
  }

  /** For timeouts: the time in which a skip is under way does not count. */
  async sleepBesideSkips(ms: number): Promise<void> {
    for (let sleptMs = 0; sleptMs < ms; sleptMs += this.#skips.size > 0 ? 0 : 1_000)
      await this.#arena.sleep(1_000)
  }

  async skip(ms: number): Promise<void> {
    if (!Number.isFinite(ms) || ms < 0) throw new TypeError(`Cannot skip ${ms} ms: expected a number from 0`)
    const untilMs = this.#arena.cluster.clock.wall() + ms
    const skip = { ...Promise.withResolvers<void>(), untilMs, lastJump: this.#jumps + skipJumpsMax }
    if (this.#skips.add(skip).size === 1) void this.#run()
    await skip.promise
  }

  /** Waits for the skips that the test has not awaited, so that the date does not jump during its check. */
  async finish(): Promise<void> {
    await Promise.all(this.#skips.values().map(({ promise }) => promise))
  }

  async #run(): Promise<void> {
    try {
      for (;;) {
        const next = await this.#restWithoutStuckWork()
        const nowMs = this.#arena.cluster.clock.wall()
        const ended = [...this.#skips].filter(({ untilMs }) => untilMs <= nowMs)
        for (const skip of ended) if (this.#skips.delete(skip)) skip.resolve()
        if (this.#skips.size === 0) return
        // The code after a skip may start work or set an earlier timer.
        if (ended.length === 0) await this.#advance(next)
      }
    } catch (error) {
      for (const skip of this.#skips) skip.reject(error)
      this.#skips.clear()
    }
  }

  /** Waits until nothing is under way, and returns the first timer. It looks twice, since a write takes time to show. */
  async rest(): Promise<WakeTime | undefined> {
    const arena = this.#arena
    let wasQuiet = false
    for (let waitedMs = 0; ; waitedMs += pollMs) {
      await arena.sleep(pollMs)
      const obstacle = this.#clusterTrouble() ?? this.#deps.outsideWork()
      const work = await Promise.all(
        (obstacle === undefined ? arena.cluster.running : []).map(({ node }) =>
          // A node that is killed meanwhile never answers.
          Promise.race([workOf(node, (path) => isStuckForGood(node, path)), arena.sleep(1_000)]).catch(
            () => undefined,
          ),
        ),
      )
      const busy = obstacle ?? (work.includes(undefined) ? 'a journal' : work.find((one) => one?.busy)?.busy)
      if (busy === undefined && wasQuiet)
        return work.flatMap((one) => one?.next ?? []).toSorted((a, b) => a.wakeMs - b.wakeMs)[0]
      wasQuiet = busy === undefined
      if (!wasQuiet && waitedMs > restTimeoutMs + arena.plan.troubleMs)
        throw new Error(`Cannot move on in time: still waiting for ${busy} after ${restTimeoutMs / 1_000} s`)
    }
  }

  /** A jump past stuck work would hide every bug that depends on the date, because the next retry would succeed. */
  async #restWithoutStuckWork(): Promise<WakeTime | undefined> {
    const arena = this.#arena
    const { cluster } = arena
    let stuckSinceMs: number | undefined
    for (;;) {
      const next = await this.rest()
      const problems = cluster.running
        .flatMap(({ node }) => stuckWorkOf(node))
        .filter(({ text }) => !isFromBadRelease({ message: text }))
      const [stuck] = unexpected(problems, this.#deps.allowStuck)
      if (stuck === undefined) return next
      if (stuckSinceMs === undefined) note(arena, `the skip waits, because ${stuck}`)
      stuckSinceMs ??= cluster.clock.now()
      if (cluster.clock.now() - stuckSinceMs > stuckTimeoutMs)
        throw new Error(`Cannot skip past stuck work that is not listed in allowStuck: ${stuck}`)
      await arena.sleep(1_000)
    }
  }

  #clusterTrouble(): string | undefined {
    const { cluster, faults, plan } = this.#arena
    return faults.underWay.length === 0 && isConverged(cluster, plan.nodes.length)
      ? undefined
      : 'the cluster to recover'
  }

  async #advance(next: WakeTime | undefined): Promise<void> {
    const arena = this.#arena
    const { cluster } = arena
    if (this.#skips.values().some(({ lastJump }) => this.#jumps >= lastJump))
      throw new Error(
        `Cannot skip past more than ${skipJumpsMax} timers at once; the next is of ${next?.id}. Skip less, or configure a longer period for the test.`,
      )
    this.#jumps++
    const toMs = Math.min(next?.wakeMs ?? Infinity, ...this.#skips.values().map(({ untilMs }) => untilMs))
    const gapMs = Math.ceil(toMs - cluster.clock.wall())
    if (gapMs <= shortWaitMs) await arena.sleep(gapMs)
    else {
      this.#hintAtVolatileTimers()
      cluster.clock.jumpWall(gapMs)
      this.#deps.jumped()
      note(arena, `time skips to ${new Date(toMs).toISOString()}`)
      for (
        let ms = 0;
        ms < restTimeoutMs && !cluster.running.every((one) => one.cluster.mayAct);
        ms += pollMs
      )
        await arena.sleep(pollMs)
      if (this.repeatsFaults && toMs === next?.wakeMs) this.#repeatFaults(this.#timerJumps++)
    }
    // By themselves, the nodes would notice the jump within a minute.
    for (const { node } of cluster.running) {
      const { registry } = node.runtime.host
      for (const path of registry.startingWith('', Infinity)) {
        const durable = registry.get(path)?.extrasIfAny?.durable as Durable | undefined
        if (durable !== undefined && durable.deliveryState.timerCount > 0) durable.reminders.arm()
      }
      node.reminderPoller?.pollNow()
    }
  }

  #hintAtVolatileTimers(): void {
    for (const { node } of this.#arena.cluster.running) {
      const { registry, clock } = node.runtime.host
      for (const path of registry.startingWith('', Infinity)) {
        const cell = registry.get(path)
        if (cell?.definition.isAtomic !== true) continue
        for (const [key, timer] of cell.extrasIfAny?.timers ?? []) {
          const name = `${cell.definition.name} ${key}`
          if (
            !(timer instanceof ActorTimer) ||
            timer.dueMs - clock.now() < longTimerMs ||
            this.#hintedTimers.has(name)
          )
            continue
          this.#hintedTimers.add(name)
          hint(
            this.#arena,
            `the timer "${key}" of ${path} lacks durable: true, so a skip does not fire it and a restart loses it.`,
          )
        }
      }
    }
  }

  /** A fault's jump depends on that fault alone, so the search for the fewest faults does not move the others. */
  #repeatFaults(jump: number): void {
    const { faults, plan } = this.#arena
    for (const fault of plan.mishaps)
      if (fault.atMs % troubledJumps === jump) faults.begin([{ ...fault, atMs: fault.forMs % faultSpreadMs }])
  }
}
