// Handles the loss of a thread: settles its moves, notifies the other threads, and respawns or ends its roots.
import { NODE_LOST } from '../../../runtime/protocol/exit.ts'
import type { WorkTrials } from './work-trials.ts'
import type { WorkerPool, PoolWorker } from '../threads/worker-pool.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { NodeDirectory } from '../directory/node-directory.ts'
import type { HomeEntry } from '../directory/home-table.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { JournalServer } from '../thread-rpc/journal/journal-server.ts'
import type { RootHost } from '../root-host.ts'
import type { Respawner } from './respawner.ts'

export interface ThreadLossHandlerDeps {
  readonly host: Host
  readonly directory: NodeDirectory
  readonly workerPool: WorkerPool
  readonly rootHost: RootHost
  readonly returns: Respawner
  readonly trials: WorkTrials
  /** Undefined on a node without a journal. */
  readonly journal: JournalServer | undefined
  /** Roots are not respawned during shutdown. */
  readonly isStopping: () => boolean
}

export class ThreadLossHandler {
  readonly #deps: ThreadLossHandlerDeps

  constructor(deps: ThreadLossHandlerDeps) {
    this.#deps = deps
  }

  /** Stops resolving roots to a dying thread. Its exit supplies the reason. */
  expect(thread: number): void {
    const { workerPool, directory } = this.#deps
    for (const entry of directory.homes.on(thread)) if (entry.state === 'settled') entry.state = 'returning'
    const member = workerPool.member(thread)
    if (member !== undefined) workerPool.expectEnd(member)
  }

  /** Resolves once all roots of the lost thread have respawned or ended. */
  async handle(member: PoolWorker, why: Fault): Promise<void> {
    const { host, directory, workerPool, returns } = this.#deps
    host.events.emit('thread-lost', { path: `thread ${member.slot}` }, why)
    const isExplained = this.#deps.trials.threadLost(member, why)
    const entries = this.#lostRoots(member)
    this.#notifyLoss(member)
    // Moving roots are handled when their move finishes.
    const staying = entries.filter(({ move }) => move === undefined)
    if (this.#deps.isStopping()) {
      for (const entry of entries) directory.abandon(entry, NODE_LOST)
      return
    }
    workerPool.replace(member)
    await returns.recover(staying, member, why, isExplained)
  }

  /** The roots still hosted on the thread when it was lost. */
  #lostRoots(member: PoolWorker): HomeEntry[] {
    const { homes, watches } = this.#deps.directory
    const { placed = [], starting = [] } = Object.groupBy(homes.on(member.id), (entry) =>
      isRecoverable(entry) ? 'placed' : 'starting',
    )
    for (const entry of starting) entry.state = 'starting'
    const entries = placed.filter((entry) => !this.#hasLeft(entry))
    for (const entry of entries) entry.state = 'returning'
    watches.threadLost(member.id, entries)
    for (const entry of placed) if (!entries.includes(entry)) watches.outlived(entry.top)
    return entries
  }

  /** Notifies everything that may be waiting for the thread. */
  #notifyLoss({ id }: PoolWorker): void {
    const { workerPool, journal, directory, rootHost } = this.#deps
    for (const other of workerPool.members) rootHost.endpoint.control(other.id, 'lost', id)
    rootHost.endpoint.threadLost(id)
    journal?.threadLost(id, (path) => directory.homes.under(path)?.thread)
  }

  /** A move that committed before its source died stays committed. */
  #hasLeft(entry: HomeEntry): boolean {
    const { decisions, homes } = this.#deps.directory
    const { move } = entry
    if (move === undefined || decisions.abort(move) === 'aborted') return false
    homes.change(entry, move.home.epoch, move.target)
    return true
  }
}

/** A root that is still starting fails its spawn call instead. An inherited root has no such caller. */
function isRecoverable({ hasStarted, isInherited, move }: HomeEntry): boolean {
  return hasStarted || isInherited || move !== undefined
}
