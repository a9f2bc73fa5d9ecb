// Implements `Threads` with Node.js workers.
import { shareCacheWithWorkers } from '../platform/modules/typescript/cache.ts'
import { startWithChannel } from '../platform/worker-channel.ts'
import { starvedMs, withOwnHeapLimit, workerHeapMiB } from '../platform/memory/worker-limits.ts'
import { enableCompileCache, flushCompileCache, getCompileCacheDir } from 'node:module'
import { availableParallelism } from 'node:os'
import { dirname } from 'node:path'
import { Worker } from 'node:worker_threads'
import { invariant } from '../../runtime/base/invariant.ts'
import { newThreadWire, openThreadWire } from '../../transports/thread/thread-wire-ends.ts'
import { interruptWorker, isPausedByDebugger } from '../platform/interrupts.ts'
import { SystemClock } from '../platform/system/system-clock.ts'
import { spinMsDefault } from '../../transports/thread/thread-wire.ts'
import { headroomMiB, usedMiB } from './threads/heap-monitor.ts'
import { systemHeapMonitor } from './system-heap.ts'
import {
  blamedOn,
  crashedFault,
  exitedFault,
  memoryFullFault,
  terminatedFault,
} from './threads/thread-faults.ts'
import { setTimeout } from 'node:timers/promises'
import { shareLateImports } from '../platform/modules/pinned-code.ts'
import { workerUrl } from '../platform/sqlite-warning.ts'
import { reportProgram } from '../platform/resources/program-disposal.ts'
import { Programs } from '../platform/resources/orphaned-programs.ts'
import type { Interrupt } from '../platform/interrupts.ts'
import { nodesOnMachine } from '../platform/system/machine-share.ts'
import type { MessagePort } from 'node:worker_threads'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type {
  Culprit,
  Thread,
  ThreadListener,
  ThreadRequest,
  Threads,
  ThreadUsage,
} from '../../runtime/contracts/threads.ts'
import type { Wire } from '../../runtime/contracts/wire.ts'
import type { ThreadWireEnd } from '../../transports/thread/thread-wire-ends.ts'
import type { HeapMonitor, MonitoredHeap } from './threads/heap-monitor.ts'
import type {
  ThreadCollection,
  ThreadCollectionRequest,
  ThreadConnection,
  ThreadCulprit,
  ThreadProgram,
  ThreadStart,
} from './threads/thread-start.ts'

/** Space for young objects in a thread's heap, in MiB. */
export const youngMiBMax = 48

/** How long a thread whose heap is full may go on growing while it is examined. */
const leakSearchMs = 500

export interface SystemThreadsOptions {
  /** For the wires on this side. */
  readonly clock: Clock
  /** Default: as many as the process may use. */
  readonly cores?: number
  /** A file URL of the module whose `runThread` a thread runs. Default: the node's own. */
  readonly body?: string
  /** Default: one for these threads alone. */
  readonly monitor?: HeapMonitor
}

// The entry is next to this file in both the sources and the build.
const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'
const entry = new URL(`../thread-entry.${extension}`, import.meta.url)

/**
 * The real Threads. A thread keeps the process alive until it is terminated or lost. What its code writes to the console comes out at the
 * main thread's; `process.exit` there ends the thread alone.
 *
 * Not contained: what ends the whole process, such as a signal to itself or a crash in native code, memory that belongs to
 * no heap, such as shared buffers, and a heap that takes gigabytes within a blink. A call into native code that does not return, as a
 * synchronous hash of gigabytes, holds up `terminate`.
 */
export class SystemThreads implements Threads {
  readonly cores: number
  readonly #clock: Clock
  readonly #body: string | undefined
  readonly #watch: HeapMonitor
  #alive = 0

  constructor(options: SystemThreadsOptions) {
    this.cores = options.cores ?? Math.ceil(availableParallelism() / nodesOnMachine())
    this.#clock = options.clock
    this.#body = options.body
    this.#watch = options.monitor ?? systemHeapMonitor()
  }

  start(request: ThreadRequest, listener: ThreadListener): Thread {
    // Do not spin when cores are oversubscribed. The main and spare threads mostly sleep.
    const spinMs = this.#alive > this.cores + 1 ? 0 : spinMsDefault
    const parts = { request, clock: this.#clock, watch: this.#watch, spinMs, body: this.#body }
    const thread = new SystemThread(parts, (why) => {
      this.#alive--
      listener.lost(why)
    })
    this.#alive++
    return thread
  }
}

interface ThreadDeps extends Pick<ThreadStart, 'request' | 'spinMs' | 'body'> {
  readonly clock: Clock
  readonly watch: HeapMonitor
}

class SystemThread implements Thread, MonitoredHeap {
  readonly id: number
  readonly wire: Wire
  readonly mibMax: number
  readonly #clock: Clock
  readonly #worker: Worker
  readonly #port: MessagePort
  /** The worker writes its turn count, its kernel thread id, and whether it is compiling. */
  readonly #turns = new Int32Array(new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT))
  /** The first failure; later ones are consequences. */
  #why: Fault | undefined = undefined
  #culprit: Culprit | undefined = undefined
  #isGone = false
  readonly #programs = new Programs()

  constructor(deps: ThreadDeps, lost: (why: Fault) => void) {
    const { request, clock, watch, spinMs, body } = deps
    const [own, theirs] = newThreadWire()
    this.id = request.id
    this.mibMax = workerHeapMiB(request.heapMiBMax)
    this.#clock = clock
    this.wire = openThreadWire(own, clock, { spinMs })
    const { originMs } = new SystemClock()
    const start = { request, end: theirs, spinMs, originMs, turns: this.#turns, body }
    const channel = startWithChannel(
      (port) => withOwnHeapLimit(() => startWorker({ ...start, port })),
      (posted: ThreadCollection | ThreadCulprit | ThreadProgram) => {
        if ('culprit' in posted) this.#culprit = posted.culprit
        else if ('pid' in posted) this.#noteProgram(posted)
        else watch.collected(this, posted.leftMiB, posted.entities)
      },
    )
    this.#worker = channel.worker
    this.#port = channel.port
    this.#worker.on('error', (thrown: unknown) => {
      this.#why ??= isMemoryFull(thrown)
        ? memoryFullFault(this.id, this.mibMax)
        : crashedFault(this.id, arrived(thrown))
    })
    // Report the loss only on exit, because its code may run until then.
    this.#worker.on('exit', (exitCode) => {
      this.#isGone = true
      for (const pid of this.#programs.killAll()) reportProgram(pid, false)
      watch.remove(this)
      this.wire.cut()
      lost(blamedOn(this.#why ?? exitedFault(this.id, exitCode), this.#culprit))
    })
    watch.add(this)
  }

  connect(other: Thread): void {
    invariant(other instanceof SystemThread, 'A thread was connected to one of another kind')
    const [own, theirs] = newThreadWire()
    this.#give(other.id, own)
    other.#give(this.id, theirs)
  }

  /** Times are 0 before the worker starts and after it exits. */
  usage(): ThreadUsage {
    const { idle, active } = this.#worker.performance.eventLoopUtilization()
    return {
      idleMs: idle,
      activeMs: active,
      isCompiling: Atomics.load(this.#turns, 2) === 1,
      turns: Atomics.load(this.#turns, 0) & 0x7fff_ffff,
      starvedMs: starvedMs(Atomics.load(this.#turns, 1)),
    }
  }

  runningActor(): Promise<Culprit | undefined> {
    return this.#examine('runningActor')
  }

  async #examine(interrupt: Interrupt): Promise<Culprit | undefined> {
    const json = await interruptWorker(this.#worker.threadId, interrupt)
    return typeof json === 'string' ? (JSON.parse(json) as Culprit) : undefined
  }

  isPaused(): Promise<boolean> {
    return isPausedByDebugger(this.#worker.threadId)
  }

  async terminate(): Promise<void> {
    this.#why ??= terminatedFault(this.id)
    await this.#worker.terminate()
  }

  async usedMiB(): Promise<number | undefined> {
    try {
      return usedMiB(await this.#worker.getHeapStatistics())
    } catch {
      // It has not begun, or it has ended.
      return undefined
    }
  }

  collect(share: number): void {
    this.#port.postMessage({ share } satisfies ThreadCollectionRequest, [])
  }

  full(limitMiB: number, isBlocked = false): void {
    if (this.#why !== undefined) return
    this.#why = memoryFullFault(this.id, Math.max(0, Math.floor(limitMiB)))
    void Promise.race([this.#findLeak(isBlocked), setTimeout(leakSearchMs, undefined, { ref: false })]).then(
      () => this.#worker.terminate(),
    )
  }

  /** In a thread that still yields, any actor may be running. Stored work can be suspected, since its trial clears it. */
  async #findLeak(isBlocked: boolean): Promise<void> {
    this.#culprit =
      (isBlocked ? await this.#examine('runningActor') : undefined) ?? (await this.#examine('waitingWork'))
  }

  #noteProgram({ pid, isRunning }: ThreadProgram): void {
    this.#programs.note(pid, isRunning)
    reportProgram(pid, isRunning)
  }

  #give(id: number, end: ThreadWireEnd): void {
    const connection: ThreadConnection = { id, end }
    if (!this.#isGone) this.#port.postMessage(connection, [end.port])
    // The worker has exited: close the wire so that the peer notices.
    else openThreadWire(end, this.#clock, { spinMs: 0 }).cut()
  }
}

function startWorker(start: ThreadStart): Worker {
  shareLateImports()
  return new Worker(workerUrl(entry), {
    name: `troupe-${start.request.id}`,
    env: cachedEnvironment(),
    workerData: start,
    transferList: [start.port, start.end.port],
    resourceLimits: {
      maxOldGenerationSizeMb: start.request.heapMiBMax + headroomMiB,
      maxYoungGenerationSizeMb: youngMiBMax,
    },
  })
}

/**
 * Shares the compile cache across threads and runs, which also saves each worker the 10 MiB TypeScript compiler.
 * Passing it in the environment enables it before the entry is compiled.
 */
function cachedEnvironment(): NodeJS.ProcessEnv {
  enableCompileCache()
  shareCacheWithWorkers()
  // Node.js writes the cache only on exit, which is too late for this worker.
  flushCompileCache()
  const directory = getCompileCacheDir()
  // Each version of Node.js has a directory of its own in the one that the variable names. It may be turned off.
  return directory === undefined ? process.env : { ...process.env, NODE_COMPILE_CACHE: dirname(directory) }
}

function isMemoryFull(thrown: unknown): boolean {
  return Error.isError(thrown) && 'code' in thrown && thrown.code === 'ERR_WORKER_OUT_OF_MEMORY'
}

/** Rebuilds an Error from the untrusted error-like object that a worker sends. */
function arrived(thrown: unknown): unknown {
  if (typeof thrown !== 'object' || thrown === null || Error.isError(thrown)) return thrown
  const { name, message, stack } = thrown as Readonly<Record<string, unknown>>
  if (typeof message !== 'string' || typeof stack !== 'string') return thrown
  const error = new Error(message)
  Object.defineProperty(error, 'name', { value: String(name), configurable: true, writable: true })
  Object.defineProperty(error, 'stack', { value: stack, configurable: true, writable: true })
  return error
}
