// Bootstraps a worker from its startup data.
import { workerData } from 'node:worker_threads'
import { Bug } from '../../runtime/base/invariant.ts'
import { rejectionLine } from '../../runtime/lifecycle/actor-owner.ts'
import { openThreadWire } from '../../transports/thread/thread-wire-ends.ts'
import { forwardImportedFiles } from '../platform/modules/imported-files.ts'
import { registerModuleHooks } from '../platform/modules/module-hooks.ts'
import { compilingListeners } from '../platform/modules/typescript/compile.ts'
import { onInterrupt } from '../platform/interrupts.ts'
import { containRejection, containStrayErrors } from '../platform/stray-errors.ts'
import { SystemClock } from '../platform/system/system-clock.ts'
import { SystemRandom } from '../platform/system/system-random.ts'
import { shrinkHeap } from './system-heap.ts'
import { lineInStack } from '../../runtime/faults/stack-head.ts'
import { hangMonitorOf } from './entities/hang-monitor.ts'
import { restorePinnedCode } from '../platform/modules/pinned-code.ts'
import { runningCulprit, storedWorkOf } from './thread-recovery/culprit.ts'
import { programObservers } from '../platform/resources/program-disposal.ts'
import { addSystemResources } from '../platform/resources/system-resources.ts'
import type { Endpoint } from './threads/endpoint.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { ThreadInside, ThreadRequest } from '../../runtime/contracts/threads.ts'
import type { Wire } from '../../runtime/contracts/wire.ts'
import type {
  ThreadCollectionRequest,
  ThreadConnection,
  ThreadCulprit,
  ThreadProgram,
  ThreadStart,
} from './threads/thread-start.ts'

/** A module that a thread can run. */
export interface ThreadBody {
  runThread(
    inside: ThreadInside,
    contracts: { readonly clock: Clock; readonly random: Random },
  ): Promise<Endpoint | void>
}

/**
 * Runs this worker as a thread of the node. Regardless of process flags, an unhandled rejection goes to the actor
 * that made it, or else ends the thread.
 */
export async function bootstrapWorker(loadDefaultBody: () => Promise<ThreadBody>): Promise<void> {
  containStrayErrors()
  process.on('unhandledRejection', (reason) => {
    if (!containRejection(reason) && !inside.containUnowned(reason)) throw reason
  })
  addSystemResources()
  restorePinnedCode()
  registerModuleHooks()
  forwardImportedFiles()
  // Only SystemThreads starts workers with this entry, and it gives them a ThreadStart.
  const start = workerData as ThreadStart
  const clock = new SystemClock()
  const inside = new WorkerContext(start, clock)
  const { runThread } =
    start.body === undefined ? await loadDefaultBody() : ((await import(start.body)) as ThreadBody)
  compilingListeners.add((isCompiling) => {
    // Each compiled file counts as progress, so that its time is not added to that of the handler.
    inside.turn()
    Atomics.store(start.turns, 2, Number(isCompiling))
  })
  await runThread(inside, { clock, random: new SystemRandom() })
}

class WorkerContext implements ThreadInside {
  readonly request: ThreadRequest
  readonly wire: Wire
  readonly aheadMs: number
  readonly #start: ThreadStart
  readonly #clock: Clock
  readonly #wires: [id: number, wire: Wire][] = []
  readonly #listeners: ((id: number, wire: Wire) => void)[] = []
  #host: Host | undefined

  constructor(start: ThreadStart, clock: SystemClock) {
    this.request = start.request
    this.aheadMs = clock.originMs - start.originMs
    this.wire = openThreadWire(start.end, clock, { spinMs: start.spinMs })
    this.#start = start
    this.#clock = clock
    const { port } = start
    programObservers.add((pid, isRunning) => port.postMessage({ pid, isRunning } satisfies ThreadProgram))
    // Listening keeps the worker alive: it lives until the node ends it.
    port.on('message', (posted: ThreadConnection | ThreadCollectionRequest) => {
      if ('end' in posted) this.#connected(posted)
      else void shrinkHeap(this.#host, posted.share).then((result) => port.postMessage(result))
    })
  }

  hosting(host: Host): void {
    this.#host = host
    onInterrupt('runningActor', () => {
      const culprit = runningCulprit(host)
      // The first two frames are those of the interrupt.
      const frames = new Error('interrupted').stack?.split('\n').slice(3) ?? []
      return culprit && JSON.stringify({ ...culprit, line: lineInStack(frames.join('\n')) })
    })
    onInterrupt('waitingWork', () =>
      JSON.stringify(hangMonitorOf(host).waitingMessages().map(storedWorkOf).find(Boolean)),
    )
    // An uncaught exception and `process.exit` both get here in the context of the code that caused them.
    process.once('exit', () => {
      const culprit = runningCulprit(host)
      if (culprit !== undefined) this.#start.port.postMessage({ culprit } satisfies ThreadCulprit, [])
    })
  }

  /** A rejection that no actor owns is only logged. */
  containUnowned(reason: unknown): boolean {
    const host = this.#host
    if (host === undefined || reason instanceof Bug) return false
    const path = `thread ${this.request.id}`
    return containRejection(reason, {
      path,
      rejected: () => host.events.emit('log', { path }, rejectionLine(reason)),
    })
  }

  turn(): void {
    Atomics.add(this.#start.turns, 0, 1)
  }

  onConnect(connected: (id: number, wire: Wire) => void): void {
    this.#listeners.push(connected)
    for (const [id, wire] of this.#wires) connected(id, wire)
  }

  #connected({ id, end }: ThreadConnection): void {
    const wire = openThreadWire(end, this.#clock, { spinMs: this.#start.spinMs })
    this.#wires.push([id, wire])
    for (const listener of this.#listeners) listener(id, wire)
  }
}
