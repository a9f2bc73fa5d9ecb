// The source and target sides of a thread move. Exactly one of them owns the root at any time.
import { findUnmovableFault, findPinnedFault } from '../../../runtime/migration/capture-validation.ts'
import type { Ask } from '../../../runtime/messaging/ask.ts'
import { busy, halting, starting } from '../../../runtime/cell-flags.ts'
import { RemoteOrigin } from '../../../transports/rpc/remote-origin.ts'
import { Fault } from '../../../runtime/fault.ts'
import { captureContextOf, restoreContextOf } from '../move-context.ts'
import { isNode } from '../../../transports/link/id-translation.ts'
import { ProxiedAsk } from '../../../transports/rpc/request-proxy.ts'
import { pauseSubtree, subtree } from '../../../runtime/migration/quiesce.ts'
import { restore } from '../../../runtime/migration/restore.ts'
import { arriveMsMax, rootAt, RootDetacher } from '../root-detacher.ts'
import { withTimeout } from '../../../runtime/scheduling/timeout.ts'
import type { Captured } from '../../../runtime/migration/captured.ts'
import type { Cell } from '../../../runtime/cell.ts'
import type { CapturedSubtree } from '../../../runtime/migration/captured-subtree.ts'
import type { Origin } from '../../../runtime/messaging/envelope.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { CommitFlags } from './commit-flags.ts'
import type { ThreadMoveRequest, MoveOutcome } from '../../rpc/thread-protocol.ts'
import type { RootHost } from '../../threads/root-host.ts'

/** The steps of a move, in order; tests end threads at each. */
export const moveSteps = [
  'quiesced',
  'captured',
  'sent',
  'restored',
  'committed',
  'activated',
  'discarded',
] as const

export type MoveStep = (typeof moveSteps)[number]

/** The serialized reply address of a pending ask. */
interface CapturedAsk {
  readonly thread: number
  readonly id: number
  readonly remainingMs: number
  readonly chain: readonly number[]
}

export class Mover {
  readonly #rootHost: RootHost
  readonly #decisions: CommitFlags
  readonly #failpoint: ((step: MoveStep, rootPath: string) => void) | undefined
  readonly #detacher: RootDetacher

  /** @param failpoint called at each step; throwing simulates the death of the thread */
  constructor(
    rootHost: RootHost,
    decisions: CommitFlags,
    failpoint: ((step: MoveStep, rootPath: string) => void) | undefined,
  ) {
    this.#rootHost = rootHost
    this.#decisions = decisions
    this.#failpoint = failpoint
    this.#detacher = new RootDetacher(rootHost, failpoint)
  }

  /**
   * Moves a root to another thread. On any failure before the commit it stays here.
   * @throws {Fault} `move-refused` `state-unmovable` `move-busy` `actor-unknown`, and what the target refuses with
   */
  async leave(order: ThreadMoveRequest): Promise<MoveOutcome> {
    const { endpoint } = this.#rootHost
    await this.#detacher.settled(order)
    if (!endpoint.roads.links.has(order.target))
      await withTimeout(endpoint.runtime.host, arriveMsMax, endpoint.reach(order.target))
    const root = rootAt(endpoint, order.home)
    // An idle actor is captured in this turn and validated by the codec. Validate a busy one before pausing it.
    const problem = findPinnedFault(root) ?? (isSubtreeIdle(root) ? undefined : findUnmovableFault(root))
    if (problem !== undefined) throw problem
    const { clock } = root.host
    const startMs = clock.now()
    const context = captureContextOf(this.#rootHost, (origin) => this.#askOf(origin))
    const departure = await this.#detacher.detach(root, order, context)
    try {
      const arrival = endpoint.call(order.target, 'arrive', { order, captured: departure.captured })
      // Ignore a rejection that arrives after the timeout.
      arrival.catch(() => undefined)
      endpoint.flush(order.target)
      this.#failpoint?.('sent', order.home.top)
      await withTimeout(root.host, arriveMsMax, arrival)
    } catch (error) {
      const fault = Fault.wrap(error, 'move-failed', `Cannot move "${order.home.top}"`)
      this.#settle(order, departure, fault)
      throw explainEncodingFault(root, fault)
    }
    this.#settle(order, departure, undefined)
    return { actors: departure.captured.cells.length, pausedMs: clock.now() - startMs }
  }

  /** Restores a root and activates it only if setting the commit flag succeeds. */
  arrive(order: ThreadMoveRequest, captured: Captured): void {
    const { endpoint } = this.#rootHost
    const { host, guardian } = endpoint.runtime
    const { top: rootPath, epoch } = order.home
    const context = restoreContextOf(this.#rootHost, (data) => this.#originOf(data))
    const arrival = restore(host, guardian, captured, context)
    let isCommitted = false
    try {
      this.#failpoint?.('restored', rootPath)
      isCommitted = this.#decisions.commit(order)
    } finally {
      if (!isCommitted) arrival.dispose()
    }
    if (!isCommitted) throw moveAborted(rootPath)
    this.#failpoint?.('committed', rootPath)
    const home: Home = { top: rootPath, thread: endpoint.thread, epoch: epoch + 1 }
    this.#rootHost.adopt(arrival.root, home, order.idleMs)
    arrival.activate()
    if (order.isPassing === true) pauseSubtree(arrival.root)
    this.#failpoint?.('activated', rootPath)
  }

  /** Applies the outcome. A fault does not imply an abort: the target may already have committed. */
  #settle(order: ThreadMoveRequest, departure: CapturedSubtree, fault: Fault | undefined): void {
    const { top: rootPath, epoch } = order.home
    const isGone = fault === undefined || this.#decisions.abort(order) === 'committed'
    if (!isGone) {
      this.#detacher.abort(order.home, departure)
      return
    }
    this.#detacher.commit({ top: rootPath, thread: order.target, epoch: epoch + 1 }, departure)
    this.#failpoint?.('discarded', rootPath)
  }

  #askOf(origin: Origin): CapturedAsk {
    const { endpoint } = this.#rootHost
    const nowMs = endpoint.runtime.host.clock.now()
    if (origin instanceof RemoteOrigin) {
      const { thread, id, dueMs, chain } = origin.ask
      const remainingMs = dueMs - nowMs
      if (!isNode(thread)) return { thread, id, remainingMs, chain }
      // Workers cannot address other nodes, so the main thread proxies the reply and keeps the call chain.
      const proxy = endpoint.replies.open(new ProxiedAsk(origin), endpoint.thread)
      return { thread: endpoint.thread, id: proxy, remainingMs, chain: [] }
    }
    // Any other non-timer origin is a local ask.
    const ask = origin as Ask
    if (ask.table !== endpoint.replies) {
      ask.id = endpoint.replies.open(ask, endpoint.thread)
      ask.table = endpoint.replies
    }
    return { thread: endpoint.thread, id: ask.id, remainingMs: ask.dueMs - nowMs, chain: [] }
  }

  #originOf(data: unknown): Origin {
    const { endpoint } = this.#rootHost
    // Produced by `#askOf` on the source thread.
    const { remainingMs, ...ask } = data as CapturedAsk
    return endpoint.askers.originOf({ ...ask, dueMs: endpoint.runtime.host.clock.now() + remainingMs })
  }
}

/** Converts a codec fault into one that names the offending actor. */
export function explainEncodingFault(root: Cell, fault: Fault): Fault {
  if (fault.code === 'payload-unencodable') return findUnmovableFault(root) ?? fault
  if (fault.code !== 'payload-too-large') return fault
  return new Fault('state-unmovable', `Cannot move "${root.path}": its subtree is too large to transfer`, {
    hint: 'Keep large data out of the actor, or split it up among several roots.',
    cause: fault,
  })
}

/** Whether no handler is running, so the root can be captured in this turn. */
export function isSubtreeIdle(root: Cell): boolean {
  return subtree(root).every(({ flags }) => (flags & (busy | starting | halting)) === 0)
}

function moveAborted(rootPath: string): Fault {
  return new Fault('move-given-up', `Cannot move "${rootPath}": the move was aborted before it committed`, {
    hint: 'Run "threads" to check whether the target is busy, then retry.',
  })
}
