// Retries an entity's stored work that has lost a thread, away from healthy entities.
//
// After such a loss, workers withhold that message or timer, and all other stored work for the same handler, since one
// bug usually affects many entities. Withheld work is stuck: it is listed and can be discarded, and its entity serves
// everything else. Here each item gets a trial, one at a time: its entity moves to a thread of its own, runs that one
// item, and moves back.
import { outOfContext } from '../../../runtime/cell/context.ts'
import { pingName, stuckName } from '../../../runtime/protocol/system-messages.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { AppClock } from '../../platform/app-clock.ts'
import { terminatedFault } from '../threads/thread-faults.ts'
import { workKey } from './withheld-work.ts'
import { WorkSuspects } from './work-suspects.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { StoredAttempt, StuckRequest } from '../../../runtime/contracts/stuck.ts'
import type { Culprit } from '../../../runtime/contracts/threads.ts'
import type { HomeTable } from '../directory/home-table.ts'
import type { PoolWorker, WorkerPool } from '../threads/worker-pool.ts'
import type { Suspicions } from './withheld-work.ts'

/** An item's first trial is short, so that a few loops do not hold up the rest. Later trials get the whole stall limit. */
const firstTrialMs = 1_000
/** After a lost trial, the next waits this many times as long, which leaves the processor to healthy work. */
const restFactor = 5
/** How often and how many times a holder is asked to deliver the item. It may have been discarded meanwhile. */
const delivery = { everyMs: 250, times: 8 }
const answerMs = 10_000
const waitingMost = 100_000

export interface WorkTrialDeps {
  readonly host: Host
  readonly workerPool: WorkerPool
  readonly homes: HomeTable
  tell(thread: number, suspicions: Suspicions): void
  move(path: string, slot: number): Promise<unknown>
  /** Its definition has `moves: false`. */
  isPinned(path: string): boolean
  isStopping(): boolean
}

interface Trial {
  readonly attempt: StoredAttempt
  readonly began: PromiseWithResolvers<true>
  /** The thread that may run the item. */
  thread: number
}

export class WorkTrials {
  readonly #deps: WorkTrialDeps
  readonly #clock: AppClock
  readonly #suspects = new WorkSuspects()
  /** By `workKey`. Work that has never lost a thread goes first. */
  readonly #waiting = {
    untried: new Map<string, StoredAttempt>(),
    culprits: new Map<string, StoredAttempt>(),
  }
  #worker: PoolWorker | undefined
  #trial: Trial | undefined
  #isRunning = false
  /** When each of the two queues may go on. */
  readonly #restUntilMs = { untried: 0, culprits: 0 }

  constructor(deps: WorkTrialDeps) {
    this.#deps = deps
    this.#clock = new AppClock(deps.host.clock)
  }

  /** Returns whether an entity's stored work is to blame for the loss, so that no actor is. */
  threadLost({ id: thread }: PoolWorker, why: Fault): boolean {
    const { actor = '', handler: name = '', work: id, line } = (why.details ?? {}) as Partial<Culprit>
    const tried =
      this.#trial?.thread === thread && why.code !== 'thread-terminated' ? this.#trial.attempt : undefined
    const work =
      id !== undefined && this.#deps.homes.get(actor)?.isEntity === true ? { path: actor, id, name } : tried
    if (work === undefined) return false
    const fault = { code: why.code, message: why.message, line }
    this.#suspects.lost(work, fault, { nowMs: this.#clock.now(), wasTrial: tried !== undefined })
    this.#announce()
    return true
  }

  threadStarted(thread: number): void {
    const faults = this.#suspects.faults()
    if (faults.size > 0) this.#deps.tell(thread, { faults })
  }

  /** A worker reports this at each retry of the stuck item, so an item that is not taken now comes again. */
  withheld(attempt: StoredAttempt): void {
    const retryMs = this.#suspects.retryMsOf(attempt)
    const queue = retryMs === undefined || attempt.isForced ? this.#waiting.untried : this.#waiting.culprits
    if ((!attempt.isForced && this.#clock.now() < (retryMs ?? 0)) || queue.size >= waitingMost) return
    queue.set(workKey(attempt), attempt)
    if (!this.#isRunning) void outOfContext(() => this.#run())
  }

  began(attempt: StoredAttempt): void {
    if (this.#trial !== undefined && workKey(this.#trial.attempt) === workKey(attempt))
      this.#trial.began.resolve(true)
  }

  /** Frees an entity that is on trial, so that it can take an operator's request. */
  async interrupt(path: string): Promise<void> {
    const worker = this.#trial?.attempt.path === path ? this.#worker : undefined
    if (worker !== undefined) await this.#deps.workerPool.terminate(worker, terminatedFault(worker.id))
  }

  async #run(): Promise<void> {
    const { untried, culprits } = this.#waiting
    this.#isRunning = true
    while (untried.size + culprits.size > 0 && !this.#deps.isStopping()) {
      const queue = untried.size > 0 ? 'untried' : 'culprits'
      const attempt = this.#waiting[queue].values().next().value as StoredAttempt
      const startMs = this.#clock.now()
      if (!this.#suspects.isWithheld(attempt)) this.#askHolder(attempt)
      else if (startMs < this.#restUntilMs[queue]) {
        await this.#sleep(delivery.everyMs)
        continue
      } else if ((await this.#try(attempt)) === 'lost')
        this.#restUntilMs[queue] =
          this.#clock.now() + restFactor * Math.max(firstTrialMs, this.#clock.now() - startMs)
      untried.delete(workKey(attempt))
      culprits.delete(workKey(attempt))
    }
    this.#releaseWorker()
    this.#isRunning = false
  }

  async #try(attempt: StoredAttempt): Promise<'lost' | 'ended'> {
    const { workerPool, homes } = this.#deps
    try {
      const worker = (this.#worker ??= Object.assign(workerPool.add('dedicated'), { isForTrials: true }))
      await worker.ready.promise
      workerPool.limitStall(
        worker,
        this.#suspects.retryMsOf(attempt) === undefined ? firstTrialMs : undefined,
      )
      await this.#ping(attempt.path, answerMs)
      const home = homes.get(attempt.path)?.thread
      // Without a home here, its shard has moved to another node.
      if (home !== undefined)
        await this.#runAlone({ attempt, began: Promise.withResolvers(), thread: worker.id }, worker, home)
      return 'ended'
    } catch (error) {
      if (!Fault.is(error)) throw error
      // A wire closes before its thread's loss is reported.
      if (error.code === 'thread-lost')
        await Promise.race([this.#worker?.gone.promise, this.#sleep(answerMs)])
      this.#releaseWorker()
      return 'lost'
    } finally {
      this.#trial = undefined
      this.#announce()
    }
  }

  async #runAlone(trial: Trial, worker: PoolWorker, home: number): Promise<void> {
    const { workerPool, move } = this.#deps
    const { attempt } = trial
    const slot = workerPool.slotOf(home)
    try {
      await move(attempt.path, worker.slot)
    } catch (error) {
      if (!Fault.is(error) || (!this.#deps.isPinned(attempt.path) && error.code !== 'state-unmovable'))
        throw error
      // An entity that cannot move would otherwise never get its work done.
      trial.thread = home
    }
    this.#trial = trial
    this.#announce()
    const hasBegun = await this.#deliver(trial)
    await this.#ping(attempt.path, workerPool.stallMs + answerMs)
    if (workerPool.member(trial.thread)?.isLost !== false) throw terminatedFault(trial.thread)
    if (hasBegun) this.#suspects.passed(attempt)
    if (trial.thread === worker.id) await move(attempt.path, slot)
  }

  async #deliver({ attempt, began }: Trial): Promise<boolean> {
    for (let times = 0; times < delivery.times; times++) {
      this.#askHolder(attempt)
      if (await Promise.race([began.promise, this.#sleep(delivery.everyMs)])) return true
    }
    return false
  }

  /** A thread that still has its entity, whose handler hangs, becomes an ordinary dedicated thread. */
  #releaseWorker(): void {
    const worker = this.#worker
    this.#worker = undefined
    if (worker === undefined || worker.isLost || this.#deps.isStopping()) return
    Object.assign(worker, { isForTrials: false, stallMs: undefined })
    if (this.#deps.homes.on(worker.id).length === 0) this.#deps.workerPool.retire(worker)
  }

  #announce(): void {
    const [faults, trial] = [this.#suspects.faults(), this.#trial]
    for (const { id, isLost } of this.#deps.workerPool.members)
      if (!isLost)
        this.#deps.tell(id, { faults, onTrial: id === trial?.thread ? workKey(trial.attempt) : undefined })
  }

  #askHolder({ holder }: StoredAttempt): void {
    refAt(this.#deps.host, holder).tellFrom(undefined, stuckName, {
      action: 'retry',
      isForced: false,
    } satisfies StuckRequest)
  }

  #ping(path: string, timeoutMs: number): Promise<unknown> {
    return refAt(this.#deps.host, path).startAsk(pingName, undefined, timeoutMs).promise
  }

  #sleep(ms: number): Promise<undefined> {
    return new Promise((resolve) => void this.#clock.after(ms, () => resolve(undefined)))
  }
}
