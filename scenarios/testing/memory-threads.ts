// Simulated worker threads for tests and the simulator.
import { crashedFault, terminatedFault } from '../../node/hosting/threads/thread-faults.ts'
import { invariant } from '../../runtime/base/invariant.ts'
import { memoryWires } from '../../transports/memory/memory-wire.ts'
import { ThreadClock } from './thread-clock.ts'
import { runningCulprit } from '../../node/hosting/thread-recovery/culprit.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type {
  Culprit,
  Thread,
  ThreadInside,
  ThreadListener,
  ThreadRequest,
  Threads,
  ThreadUsage,
} from '../../runtime/contracts/threads.ts'
import type { Wire } from '../../runtime/contracts/wire.ts'
import type { MemoryWireOptions } from '../../transports/memory/memory-direction.ts'

/** A thread's entry point. */
export type RunThread = (
  inside: ThreadInside,
  contracts: { readonly clock: Clock; readonly random: Random },
) => Promise<unknown>

export interface MemoryThreadsOptions {
  readonly clock: Clock
  readonly random: Random
  readonly run: RunThread
  /** The reported core count. Default 4. */
  readonly cores?: number
  /** Startup delay in virtual milliseconds. Default 0: ready in the next turn. */
  readonly startMs?: number
  /** How its wires carry frames; see memory-wire.ts. */
  readonly wires?: MemoryWireOptions
}

/**
 * Deterministic threads that share one real thread, clock and seed. A dead or frozen thread gets no clock or wire
 * callbacks. Its own promises still continue, but a dead thread cannot send anything.
 */
export class MemoryThreads implements Threads {
  readonly cores: number
  readonly #options: MemoryThreadsOptions
  readonly #threads = new Map<number, MemoryThread>()

  constructor(options: MemoryThreadsOptions) {
    this.cores = options.cores ?? 4
    this.#options = options
  }

  /** The threads that are neither lost nor terminated, frozen ones too, in the order they were started. */
  get alive(): readonly number[] {
    return [...this.#threads.values()].filter((thread) => thread.isAlive).map(({ id }) => id)
  }

  /** The kernel of a thread that has started and is neither frozen nor lost. @internal */
  hostOf(id: number): Host | undefined {
    return this.#thread(id).host
  }

  start(request: ThreadRequest, listener: ThreadListener): Thread {
    invariant(!this.#threads.has(request.id), 'A thread id was used twice')
    const thread = new MemoryThread(request, listener, this.#options)
    this.#threads.set(request.id, thread)
    return thread
  }

  /** Crashes a thread between two steps, like an uncaught exception. @param thrown the error to report */
  kill(id: number, thrown: unknown = new Error('killed by the test')): void {
    this.#thread(id).end(crashedFault(id, thrown))
  }

  /** Pauses a thread and queues its input. */
  freeze(id: number): void {
    this.#thread(id).clock.freeze()
  }

  /** Called by a handler in place of an endless loop: freezes its thread, if that is one of these. @internal */
  block(host: Host): void {
    const id = this.alive.find((one) => this.hostOf(one) === host)
    if (id === undefined) return
    const culprit = runningCulprit(host)
    this.#thread(id).runningActor = () => Promise.resolve(culprit)
    this.freeze(id)
  }

  /** Resumes a thread and runs its queued work in order. */
  thaw(id: number): void {
    this.#thread(id).clock.thaw()
  }

  #thread(id: number): MemoryThread {
    const thread = this.#threads.get(id)
    invariant(thread !== undefined, 'Unknown thread id')
    return thread
  }
}

class MemoryThread implements Thread {
  runningActor?: () => Promise<Culprit | undefined>
  readonly id: number
  readonly wire: Wire
  readonly clock: ThreadClock
  readonly #shared: Clock
  readonly #listener: ThreadListener
  readonly #inside: MemoryInside
  readonly #startedMs: number
  readonly #wires: MemoryWireOptions | undefined
  /** This thread's ends of all its wires. */
  readonly #ends: Wire[] = []
  #endedMs = Infinity

  constructor(request: ThreadRequest, listener: ThreadListener, options: MemoryThreadsOptions) {
    const { clock, random, run, startMs = 0 } = options
    this.id = request.id
    this.#shared = clock
    this.#listener = listener
    this.#startedMs = clock.now()
    this.clock = new ThreadClock(clock, (thrown) => this.end(crashedFault(this.id, thrown)))
    this.#wires = options.wires
    const [own, theirs] = memoryWires([clock, this.clock], options.wires)
    this.wire = own
    this.#ends.push(theirs)
    this.#inside = new MemoryInside(request, theirs)
    const contracts = { clock: this.clock, random: random.fork(`thread ${request.id}`) }
    const begin = (): void => {
      run(this.#inside, contracts).catch((thrown: unknown) => this.end(crashedFault(this.id, thrown)))
    }
    if (startMs === 0) this.clock.later(begin)
    else this.clock.alarm(clock.now() + startMs, begin)
  }

  get isAlive(): boolean {
    return this.clock.life !== 'dead'
  }

  get host(): Host | undefined {
    return this.clock.life === 'running' ? this.#inside.host : undefined
  }

  connect(other: Thread): void {
    invariant(other instanceof MemoryThread, 'A thread was connected to one of another kind')
    const [own, theirs] = memoryWires([this.clock, other.clock], this.#wires)
    this.#give(other.id, own)
    other.#give(this.id, theirs)
  }

  /** Only frozen time counts as active, since work takes no virtual time. */
  usage(): ThreadUsage {
    const activeMs = this.clock.frozenMs
    const livedMs = Math.min(this.#shared.now(), this.#endedMs) - this.#startedMs
    return { idleMs: livedMs - activeMs, activeMs, turns: this.#inside.turns }
  }

  async terminate(): Promise<void> {
    this.end(terminatedFault(this.id))
    await new Promise<void>((resolve) => this.#shared.later(resolve))
  }

  /** Idempotent. */
  end(why: Fault): void {
    if (!this.isAlive) return
    this.clock.silence()
    this.#endedMs = this.#shared.now()
    for (const wire of this.#ends) wire.cut()
    this.#shared.later(() => {
      this.wire.cut()
      this.#listener.lost(why)
    })
  }

  #give(id: number, wire: Wire): void {
    if (!this.isAlive) return wire.cut()
    this.#ends.push(wire)
    this.clock.later(() => this.#inside.connected(id, wire))
  }
}

class MemoryInside implements ThreadInside {
  readonly request: ThreadRequest
  readonly wire: Wire
  /** All threads share one clock. */
  readonly aheadMs: number = 0
  readonly #wires: [id: number, wire: Wire][] = []
  readonly #listeners: ((id: number, wire: Wire) => void)[] = []
  turns = 0
  host: Host | undefined

  constructor(request: ThreadRequest, wire: Wire) {
    this.request = request
    this.wire = wire
  }

  hosting(host: Host): void {
    this.host = host
  }

  turn(): void {
    this.turns = (this.turns + 1) & 0x7fff_ffff
  }

  onConnect(connected: (id: number, wire: Wire) => void): void {
    this.#listeners.push(connected)
    for (const [id, wire] of this.#wires) connected(id, wire)
  }

  connected(id: number, wire: Wire): void {
    this.#wires.push([id, wire])
    for (const listener of this.#listeners) listener(id, wire)
  }
}
