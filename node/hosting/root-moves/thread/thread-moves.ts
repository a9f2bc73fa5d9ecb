// Validates and coordinates moves of roots between the threads of a node.
import { NODE_LOST } from '../../../../runtime/protocol/exit.ts'
import {
  actorUnknown,
  dedicatedTo,
  sharesPathPrefix,
  movesFull,
  notRoot,
  notSettled,
  threadUnknown,
  unhosted,
} from './move-faults.ts'
import { threadLost } from '../../threads/endpoint.ts'
import type { CancelSignal } from '../../../../runtime/contracts/cancel-signal.ts'
import type { WorkerPool } from '../../threads/worker-pool.ts'
import type { NodeDirectory } from '../../directory/node-directory.ts'
import type { HomeEntry } from '../../directory/home-table.ts'
import type { ThreadMoveRequest, MoveOutcome } from '../../thread-rpc/thread-protocol.ts'
import type { Respawner } from '../../thread-recovery/respawner.ts'

/** Default time that a move waits for running handlers. */
export const moveDeadlineMsDefault = 5_000

/** The target of a move: a node, a thread, or both. `signal` cancels a node move until it commits. */
export type MoveTarget = {
  readonly deadlineMs?: number
  /** Allows a `thread` that is dedicated to another root. It applies only without `node`. */
  readonly sharesDedicated?: boolean
} & (
  | { readonly node: string; readonly thread?: number; readonly signal?: CancelSignal }
  | { readonly node?: undefined; readonly thread: number }
)

export interface ThreadMovesDeps {
  readonly directory: NodeDirectory
  readonly workerPool: WorkerPool
  readonly returns: Respawner
  nowMs(): number
  /** Lets threads deliver what they queued during a root's last move, or back-to-back moves could starve them. */
  letSendersCatchUp(): Promise<unknown>
  isHosted(definition: string): boolean
  leave(thread: number, order: ThreadMoveRequest): Promise<MoveOutcome>
}

export type ThreadMoveOptions = Pick<ThreadMoveRequest, 'deadlineMs' | 'isPassing'> & {
  readonly sharesDedicated?: boolean | undefined
  /** Default: the root's thread. See `ThreadMoveRequest.from`. */
  readonly from?: string | null
}

export interface ThreadMovePlan {
  readonly entry: HomeEntry
  readonly target: number
}

export class ThreadMoves {
  readonly #deps: ThreadMovesDeps

  constructor(deps: ThreadMovesDeps) {
    this.#deps = deps
  }

  /**
   * Moves a root and all below it to another thread.
   * @throws {Fault} `actor-unknown` `thread-unknown` `move-refused` `moves-full`, and those of the move itself
   */
  async move(
    path: string,
    slot: number,
    { deadlineMs, isPassing, sharesDedicated, from: given }: ThreadMoveOptions,
  ): Promise<MoveOutcome> {
    const { directory, workerPool, leave, nowMs } = this.#deps
    const { entry, target } = this.plan(path, slot, sharesDedicated)
    if (target === entry.thread) return { actors: 0, pausedMs: 0 }
    const decision = directory.decisions.begin()
    if (decision === undefined) throw movesFull(path)
    const { home } = entry
    const from = given === undefined ? `thread ${workerPool.slotOf(entry.thread)}` : (given ?? undefined)
    const order = { home, target, deadlineMs, isPassing, from, idleMs: entry.order.idleMs, ...decision }
    using _ = directory.recentMoves.begin(path)
    entry.state = 'moving'
    entry.move = order
    try {
      if (entry.wasAwaited) await this.#deps.letSendersCatchUp()
      const outcome = await leave(entry.thread, order)
      entry.movedMs = nowMs()
      directory.homes.change(entry, order.home.epoch, target)
      return outcome
    } catch (error) {
      // After any error, only the commit flag determines the root's home.
      if (directory.decisions.abort(order) === 'committed')
        directory.homes.change(entry, order.home.epoch, target)
      throw error
    } finally {
      directory.decisions.end(decision)
      this.#ended(entry)
    }
  }

  /** @throws {Fault} `actor-unknown` `thread-unknown` `move-refused` */
  plan(path: string, slot: number, sharesDedicated: boolean = false): ThreadMovePlan {
    const { workerPool, isHosted } = this.#deps
    const entry = this.movable(path)
    const member = slot === 0 ? undefined : workerPool.inSlot(slot)
    const target = slot === 0 ? 0 : member?.id
    if (target === undefined) throw threadUnknown(path, slot)
    if (member?.kind === 'dedicated' && !member.isForTrials && !sharesDedicated && target !== entry.thread)
      throw dedicatedTo(path, slot)
    const { definition } = entry.order
    if (target !== 0 && target !== entry.thread && !isHosted(definition)) throw unhosted(path, definition)
    return { entry, target }
  }

  /**
   * Returns the root's entry if its home state allows a move.
   * @throws {Fault} `actor-unknown` `move-refused`
   */
  movable(path: string): HomeEntry {
    const { homes } = this.#deps.directory
    const entry = homes.get(path)
    if (entry === undefined) {
      const under = homes.under(path)
      throw under === undefined ? actorUnknown(path) : notRoot(path, under.top)
    }
    const [kin] = homes.colocatedWith(path)
    if (kin !== undefined) throw sharesPathPrefix(path, kin.top)
    if (entry.respawnAttempt !== undefined) throw notSettled(path, 'returning')
    if (entry.state === 'settled') return entry
    throw notSettled(path, entry.state)
  }

  #ended(entry: HomeEntry): void {
    const { directory, workerPool, returns } = this.#deps
    entry.move = undefined
    if (directory.homes.get(entry.top) !== entry) return
    if (entry.thread === 0 || workerPool.member(entry.thread) !== undefined) entry.settle()
    else if (entry.isEntity) directory.abandon(entry, NODE_LOST)
    else void returns.recover([entry], { kind: 'shared', slot: 0 }, threadLost(entry.thread, 'continue'))
  }
}
