// A node's worker threads, by slot. Starts them, checks their liveness and keeps a spare ready as a replacement.
import { Deadline } from '../../../runtime/time/timer-queue.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { blamedOn } from './thread-faults.ts'
import { detectStall, initialStallState, stallLimits } from './stall-detector.ts'
import { settingsTable } from './app-settings.ts'
import type { LogLevel } from '../../platform/logging/log-record.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { Thread, ThreadUsage, Threads } from '../../../runtime/contracts/threads.ts'
import type { ThreadStatus } from '../thread-placement/place.ts'
import type { StallState, StallLimits } from './stall-detector.ts'

/** Worker threads of one node, the spare and the dedicated ones included. */
export const threadsMax = 64
/** Default old-space limit of a worker's heap. */
export const heapMiBDefault = 2_048

/** Grace period for a thread to exit after its wire closes, or to flush messages after its last root ends. */
export const endMsMax = 1_000

export interface WorkerPoolOptions {
  readonly name: string
  readonly logLevel?: LogLevel | undefined
  readonly strict: boolean
  readonly latencies?: boolean | undefined
  readonly journal: boolean
  readonly threadStallMs?: number | undefined
  readonly heapMiBMax?: number | undefined
  readonly decisions: Int32Array
  /** The shared lease for a new thread; absent on a node without a lease. */
  lease?(): Int32Array | undefined
  idSecret?(): Uint8Array
  /** Modules that each thread loads, as file URLs, at the time of its start. */
  load(): readonly string[]
}

export interface WorkerPoolEvents {
  /** Links the new thread to the main thread; called before anything else happens to it. */
  started(thread: Thread): void
  /** The thread has exited. */
  lost(member: PoolWorker, why: Fault): void
  /** Sends a liveness probe. */
  ping(thread: number): Promise<unknown>
}

export class PoolWorker {
  readonly thread: Thread
  readonly id: number
  /** User-visible number, inherited by its replacement. 0 for the spare. */
  slot: number
  /** Whether it hosts any root, a single root, or roots suspected of crashing threads. */
  kind: 'shared' | 'dedicated' | 'quarantine' = 'shared'
  /** Utilization at the last check. */
  loadShare = 0
  readonly ready: PromiseWithResolvers<void> = Promise.withResolvers<void>()
  /** Resolves when it has left the pool. */
  readonly gone: PromiseWithResolvers<void> = Promise.withResolvers<void>()
  isReady = false
  /** It could not load its modules. */
  isUnfit = false
  /** When it became ready, on the main thread's clock. */
  readyMs: number | undefined = undefined
  isLost = false
  /** A dedicated thread that `WorkTrials` owns. It is kept while it is empty, and not replaced. */
  isForTrials = false
  /** Its slot has gone to a successor, to which its roots are moving. */
  isSuperseded = false
  /** Applies if it is below the pool's limit. */
  stallMs: number | undefined = undefined
  pongs = 0
  stall: StallState
  usage: ThreadUsage

  constructor(thread: Thread, slot: number, nowMs: number) {
    this.thread = thread
    this.id = thread.id
    this.slot = slot
    this.usage = thread.usage()
    this.stall = initialStallState({ atMs: nowMs, usage: this.usage, pongs: 0, isLoading: true })
    // Avoid an unhandled rejection if no caller awaits readiness.
    this.ready.promise.catch(() => undefined)
  }

  get status(): ThreadStatus | 'spare' {
    if (this.isLost) return 'lost'
    if (this.kind !== 'shared') return this.kind
    if (!this.isReady) return 'starting'
    return this.slot === 0 ? 'spare' : 'up'
  }
}

export class WorkerPool {
  readonly #threads: Threads
  readonly #host: Host
  readonly #options: WorkerPoolOptions
  readonly #events: WorkerPoolEvents
  readonly #limits: StallLimits
  readonly #members = new Map<number, PoolWorker>()
  /** Empty threads awaiting termination. */
  readonly #retired = new Set<PoolWorker>()
  /** Empty dedicated threads, with the time at which they retire. */
  readonly #vacated = new Map<PoolWorker, Deadline>()
  readonly #nextCheck: Deadline = new Deadline(() => this.#checkAll())
  #lastId = 0
  #isStopped = false
  replaced = 0
  /** Replacement count per slot. */
  readonly replacedIn: Map<number, number> = new Map()

  constructor(threads: Threads, host: Host, options: WorkerPoolOptions, events: WorkerPoolEvents) {
    this.#threads = threads
    this.#host = host
    this.#options = options
    this.#events = events
    this.#limits = stallLimits(options.threadStallMs)
  }

  get stallMs(): number {
    return this.#limits.stallMs
  }

  get members(): PoolWorker[] {
    return [...this.#members.values()]
  }

  /** The worker threads that have a slot, in its order. */
  get serving(): PoolWorker[] {
    return this.members
      .filter(({ slot, isSuperseded }) => slot > 0 && !isSuperseded)
      .toSorted((a, b) => a.slot - b.slot)
  }

  member(id: number): PoolWorker | undefined {
    return this.#members.get(id)
  }

  /** Returns 0 for the main thread, the spare and unknown threads. */
  slotOf(id: number): number {
    return this.#members.get(id)?.slot ?? 0
  }

  inSlot(slot: number): PoolWorker | undefined {
    return this.members.find((member) => member.slot === slot && !member.isSuperseded)
  }

  /**
   * Starts `count` workers and waits until they are ready.
   * @throws {Fault} the startup failure of a worker
   */
  async open(count: number): Promise<void> {
    for (let slot = 1; slot <= count; slot++) this.start(slot)
    this.#host.timers.add(this.#nextCheck, this.#host.clock.now() + this.#limits.lookMs)
    await Promise.all(this.serving.map((member) => member.ready.promise))
  }

  /** @throws {Fault} `threads-full` */
  start(slot: number): PoolWorker {
    const count = this.#members.size + this.#retired.size
    if (count >= threadsMax) {
      throw new Fault('threads-full', `Cannot start a thread: ${count} of ${threadsMax} run`, {
        hint: 'Place fewer actors in threads of their own.',
      })
    }
    const { name, strict, latencies, journal, decisions, heapMiBMax } = this.#options
    const id = ++this.#lastId
    const lease = this.#options.lease?.()
    const request = {
      id,
      name,
      strict,
      latencies,
      logLevel: this.#options.logLevel,
      journal,
      decisions,
      load: this.#options.load(),
      appSettings: { ...settingsTable(this.#host) },
      heapMiBMax: heapMiBMax ?? heapMiBDefault,
      idSecret: this.#options.idSecret?.(),
      heldWork: this.#host.heldWork?.words,
      ...(lease === undefined ? {} : { lease }),
    }
    const thread = this.#threads.start(request, { lost: (why) => this.#lost(id, why) })
    const member = new PoolWorker(thread, slot, this.#host.clock.now())
    this.#events.started(thread)
    for (const other of this.#members.values()) if (!other.isLost) thread.connect(other.thread)
    this.#members.set(id, member)
    return member
  }

  /** Handles a worker's startup result. */
  ready(id: number, fault: Fault | undefined): void {
    const member = this.#members.get(id)
    if (member === undefined) return
    if (fault !== undefined) {
      member.isUnfit = true
      member.ready.reject(fault)
      void this.terminate(member, fault)
      return
    }
    member.isReady = true
    member.readyMs = this.#host.clock.now()
    member.ready.resolve()
  }

  /** Starts a further thread, with the next slot. @throws {Fault} `threads-full` */
  add(kind: 'dedicated' | 'quarantine'): PoolWorker {
    const member = this.start(Math.max(0, ...this.serving.map(({ slot }) => slot)) + 1)
    member.kind = kind
    return member
  }

  /** Gives a lost thread's slot to the spare and starts a new spare. */
  replace(lost: PoolWorker): void {
    if (lost.isForTrials || lost.isSuperseded) return
    this.replaced++
    // Do not restart a spare that never became ready: it would fail again.
    if (lost.slot === 0) {
      if (lost.isReady) this.start(0)
      return
    }
    const spare = this.members.find((member) => member.slot === 0 && !member.isLost)
    if (spare === undefined && lost.isUnfit) return
    const successor = spare ?? this.start(lost.slot)
    successor.slot = lost.slot
    this.replacedIn.set(lost.slot, (this.replacedIn.get(lost.slot) ?? 0) + 1)
    successor.kind = lost.kind
    if (spare !== undefined) this.start(0)
  }

  /** Gives the slot of a running worker to a successor, and returns that. @throws {Fault} `threads-full` */
  supersede(member: PoolWorker): PoolWorker | undefined {
    this.replace(member)
    member.isSuperseded = true
    return this.inSlot(member.slot)
  }

  /** Keeps an empty dedicated thread briefly, so that a root which moves back and forth does not start one each time. */
  vacate(member: PoolWorker, isEmpty: () => boolean): void {
    const { timers, clock } = this.#host
    if (this.#vacated.has(member)) return
    const deadline = new Deadline(() => {
      this.#vacated.delete(member)
      if (!member.isLost && isEmpty()) this.retire(member)
    })
    this.#vacated.set(member, deadline)
    timers.add(deadline, clock.now() + endMsMax)
  }

  /** Takes a thread that `vacate` has kept. */
  reuseVacated(): PoolWorker | undefined {
    for (const [member, deadline] of this.#vacated) {
      this.#vacated.delete(member)
      this.#host.timers.remove(deadline)
      if (!member.isLost) return member
    }
    return undefined
  }

  /** Frees an empty thread's slot and terminates the thread after a grace period for in-flight messages. */
  retire(member: PoolWorker): void {
    const { timers, clock } = this.#host
    member.isLost = true
    this.#members.delete(member.id)
    this.#retired.add(member)
    timers.add(new Deadline(() => void this.#dismiss(member)), clock.now() + endMsMax)
  }

  /** Terminates a thread and reports it as lost. */
  async terminate(member: PoolWorker, why: Fault): Promise<void> {
    if (member.isLost) return
    member.isLost = true
    const { thread } = member
    const isAsked = why.code === 'thread-stalled' && thread.runningActor !== undefined
    const culprit = isAsked ? await thread.runningActor?.() : undefined
    await thread.terminate()
    this.#gone(member, blamedOn(why, culprit))
  }

  /** Terminates a thread whose wire has closed, unless it exits within the grace period. */
  expectEnd(member: PoolWorker): void {
    const { timers, clock } = this.#host
    const why = new Fault('thread-lost', `Cannot continue thread ${member.slot}: its wire was closed`, {
      hint: 'Report this as a runtime bug, unless another event explains it.',
    })
    timers.add(new Deadline(() => void this.terminate(member, why)), clock.now() + endMsMax)
  }

  /** Ends all threads. */
  async close(): Promise<void> {
    this.#isStopped = true
    this.#host.timers.remove(this.#nextCheck)
    const all = [...this.members, ...this.#retired]
    await Promise.all(all.map((member) => member.thread.terminate()))
    this.#retired.clear()
    this.#members.clear()
  }

  async #dismiss(member: PoolWorker): Promise<void> {
    await member.thread.terminate()
    this.#retired.delete(member)
  }

  #lost(id: number, why: Fault): void {
    const member = this.#members.get(id)
    if (member === undefined || member.isLost || this.#isStopped) return
    member.isLost = true
    this.#gone(member, why)
  }

  #gone(member: PoolWorker, why: Fault): void {
    this.#members.delete(member.id)
    member.ready.reject(why)
    member.gone.resolve()
    if (!this.#isStopped) this.#events.lost(member, why)
  }

  #checkAll(): void {
    const { clock, timers } = this.#host
    for (const member of this.members) this.#check(member)
    const lookMs = Math.min(
      this.#limits.lookMs,
      ...this.members.map((member) => this.#limitsOf(member).lookMs),
    )
    if (!this.#isStopped) timers.add(this.#nextCheck, clock.now() + lookMs)
  }

  /** Gives one thread a shorter stall limit, or with undefined the pool's again. */
  limitStall(member: PoolWorker, stallMs: number | undefined): void {
    member.stallMs = stallMs
    this.#host.timers.remove(this.#nextCheck)
    this.#checkAll()
  }

  #limitsOf({ stallMs = Infinity }: PoolWorker): StallLimits {
    return stallMs < this.#limits.stallMs ? stallLimits(stallMs) : this.#limits
  }

  #check(member: PoolWorker): void {
    if (member.isLost) return
    const usage = member.thread.usage()
    const activeMs = usage.activeMs - member.usage.activeMs
    const idleMs = usage.idleMs - member.usage.idleMs
    member.loadShare = activeMs + idleMs > 0 ? activeMs / (activeMs + idleMs) : member.loadShare
    member.usage = usage
    const { pongs, isReady } = member
    const sample = {
      atMs: this.#host.clock.now(),
      usage,
      pongs,
      isLoading: !isReady || usage.isCompiling === true,
    }
    const { stall, verdict, silentMs } = detectStall(member.stall, sample, this.#limitsOf(member))
    member.stall = stall
    if (verdict === 'ping') void this.#ping(member)
    if (verdict === 'stalled') void this.terminate(member, stalledFault(member, silentMs))
    else if (silentMs > 0) void this.#excusePause(member)
  }

  /** A pause in a debugger counts like an answered ping, so the time at a breakpoint never adds up to a stall. */
  async #excusePause(member: PoolWorker): Promise<void> {
    if ((await member.thread.isPaused?.()) === true) member.pongs++
  }

  async #ping(member: PoolWorker): Promise<void> {
    try {
      await this.#events.ping(member.id)
      member.pongs++
    } catch {
      // The thread was lost; its exit handler deals with that.
    }
  }
}

function stalledFault({ slot, id }: PoolWorker, silentMs: number): Fault {
  return new Fault(
    'thread-stalled',
    `Cannot continue thread ${slot}: its event loop was blocked for ${silentMs} ms`,
    {
      hint: 'Look for a long-running or non-terminating handler; make it yield with "await", or use a dedicated thread.',
      details: { thread: slot, id, silentMs },
    },
  )
}
