// A worker's proxy for the node directory. It starts the entities that hash to its thread, and asks the worker that
// another entity hashes to before it asks the main thread.
import { Fault } from '../../../runtime/faults/fault.ts'
import { failedExit } from '../../../runtime/protocol/exit.ts'
import { withTimeout } from '../../../runtime/time/timeout.ts'
import { keyOf } from '../entities/entity-types.ts'
import { hashedThread } from '../thread-placement/entity-hash.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { DeadReason } from '../../../runtime/messaging/dead-letters.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { JournalClient } from '../thread-rpc/journal/journal-client.ts'
import type { EntityLookup, EntityStart, ThreadCalls } from '../thread-rpc/thread-protocol.ts'
import type { RemoteWatcher } from '../death-watch/watch-table.ts'
import type { RootHost } from '../root-host.ts'
import type { DirectoryClient } from './directory-client.ts'

/** How long a lookup waits for another worker, which may be blocked while the entity runs elsewhere. */
const workerLookupMsMax = 50

export class WorkerDirectory implements DirectoryClient {
  readonly #rootHost: () => RootHost
  readonly #journal: JournalClient | undefined
  /** The workers that each entity type hashes to. A stale list only costs a call. */
  readonly #threads = new Map<string, readonly number[]>()

  /** @param rootHost is constructed later */
  constructor(rootHost: () => RootHost, journal: JournalClient | undefined) {
    this.#rootHost = rootHost
    this.#journal = journal
  }

  resolve(path: string, answer: (home: Home | undefined) => void): void {
    // The call fails only if the main thread is gone, in which case this worker is exiting too.
    void this.#rootHost()
      .endpoint.call(0, 'resolve', path)
      .then(
        (home) => answer((home as Home | null) ?? undefined),
        () => answer(undefined),
      )
  }

  awaken(path: string, waitMs: number, answer: (found: Home | DeadReason | undefined) => void): void {
    void this.#lookUp(path, waitMs).then((found) => {
      if (found === null || !('reason' in found)) return answer(found ?? undefined)
      // Only the main thread knows why an entity failed, and `answer` refuses the waiting messages at once.
      this.#noteFailure(path, found.failure ?? undefined)
      return answer(found.reason)
    })
  }

  /** Serves another worker's lookup. */
  locate(path: string): EntityLookup | Promise<EntityLookup> {
    const { router, thread } = this.#rootHost().endpoint
    const epoch = router.local.epochOf(path)
    return epoch === undefined ? this.#askMain(path, 0) : { top: path, thread, epoch }
  }

  watch(path: string, watcher: RemoteWatcher): void {
    this.#tell('watch', { path, watcher })
  }

  unwatch(path: string, watcher: RemoteWatcher): void {
    this.#tell('unwatch', { path, watcher })
  }

  ended(path: string, exit: Exit): void {
    this.#tell('ended', { path, exit })
  }

  tellEnd(watcher: string, path: string, exit: Exit): void {
    this.#tell('tell-end', { watcher, path, exit })
  }

  placed(rootPath: string): void {
    this.#tell('placed', rootPath)
  }

  captured(home: Home): void {
    this.#tell('captured', home)
  }

  gone(home: Home, exit: Exit): void {
    this.#tell('gone', { home, exit })
  }

  #lookUp(path: string, waitMs: number): Promise<EntityLookup> {
    const { endpoint } = this.#rootHost()
    // An offer's place in the queue for capacity is on the main thread.
    const thread = waitMs > 0 ? undefined : hashedThread(path, this.#threads.get(typeOf(path)) ?? [])
    if (thread === undefined || thread === endpoint.thread) return this.#askMain(path, waitMs)
    const lookup = endpoint.call(thread, 'locate', path) as Promise<EntityLookup>
    return withTimeout(endpoint.runtime.host, workerLookupMsMax, lookup).catch(() => this.#askMain(path, 0))
  }

  async #askMain(path: string, waitMs: number): Promise<EntityLookup> {
    let answer: ThreadCalls['awaken']['answer']
    try {
      answer = (await this.#rootHost().endpoint.call(0, 'awaken', { path, waitMs })) as typeof answer
    } catch {
      return null
    }
    const { found, threads } = answer
    if (threads.length > 0) this.#threads.set(typeOf(path), threads)
    else this.#threads.delete(typeOf(path))
    return found !== null && 'recovery' in found ? this.start(path, found) : found
  }

  /** Starts an entity that the main thread has given a home on this worker. @param isVisit see `RootHost.activate` */
  start(
    path: string,
    { version, epoch, idleMs, leavesEarly, recovery }: EntityStart,
    isVisit: boolean = false,
  ): Home {
    const rootHost = this.#rootHost()
    const order = {
      path,
      definition: typeOf(path),
      version,
      args: [keyOf(path)],
      options: {},
      epoch,
      idleMs,
      leavesEarly,
    }
    const home = { top: path, thread: rootHost.endpoint.thread, epoch }
    const start = (): void => rootHost.activate(order, undefined, isVisit)
    try {
      if (recovery === null || this.#journal === undefined) start()
      else this.#journal.withRecovery(path, recovery, start)
    } catch (error) {
      const fault = Fault.wrap(error, 'start-failed', `Cannot activate "${path}"`)
      // The node is stopping, which is no failure to report.
      if (fault.code !== 'actor-stopped')
        rootHost.endpoint.runtime.host.events.emit('failed', { path }, fault)
      this.#noteFailure(path, fault.toJSON())
      this.gone(home, failedExit(fault))
    }
    return home
  }

  /** For the messages that are refused next. */
  #noteFailure(path: string, failure: FaultRecord | undefined): void {
    this.#rootHost().endpoint.runtime.host.asks.failureOf = (other) => (other === path ? failure : undefined)
  }

  #tell(method: string, input: unknown): void {
    this.#rootHost().endpoint.control(0, method, input)
  }
}

/** The type of a path that has an entity's form; otherwise empty. */
function typeOf(path: string): string {
  const cut = path.indexOf('/')
  return cut < 0 || path.includes('/', cut + 1) ? '' : path.slice(0, cut)
}
