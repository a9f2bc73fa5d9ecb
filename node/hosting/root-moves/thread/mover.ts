// A thread move: the source's commit strategy and the target's side. A shared flag decides which owns the root.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { arriveMsMax, moveRoot } from '../root-move.ts'
import { originOfCarried } from '../carried-asks.ts'
import { pauseSubtree } from '../../../../runtime/migration/quiesce.ts'
import { restore } from '../../../../runtime/migration/restore.ts'
import { restoreContextOf } from '../move-context.ts'
import { withTimeout } from '../../../../runtime/time/timeout.ts'
import type { Captured } from '../../../../runtime/migration/captured.ts'
import type { CarriedAsk } from '../carried-asks.ts'
import type { Home } from '../../../../transports/link/record.ts'
import type { CommitFlags } from './commit-flags.ts'
import type { ThreadMoveRequest, MoveOutcome } from '../../thread-rpc/thread-protocol.ts'
import type { RootHost } from '../../root-host.ts'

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

export class Mover {
  readonly #rootHost: RootHost
  readonly #decisions: CommitFlags
  readonly #failpoint: ((step: MoveStep, rootPath: string) => void) | undefined

  /** @param failpoint called at each step; throwing simulates the death of the thread */
  constructor(
    rootHost: RootHost,
    decisions: CommitFlags,
    failpoint: ((step: MoveStep, rootPath: string) => void) | undefined,
  ) {
    this.#rootHost = rootHost
    this.#decisions = decisions
    this.#failpoint = failpoint
  }

  /**
   * Moves a root to another thread. On any failure before the commit it stays here.
   * @throws {Fault} `move-refused` `state-unmovable` `move-busy` `actor-unknown`, and what the target refuses with
   */
  async leave(order: ThreadMoveRequest): Promise<MoveOutcome> {
    const { endpoint } = this.#rootHost
    const { host } = endpoint.runtime
    const { home, target, deadlineMs } = order
    const failpoint = this.#failpoint
    if (!endpoint.router.links.has(target)) await withTimeout(host, arriveMsMax, endpoint.reach(target))
    return await moveRoot(
      this.#rootHost,
      { home, target, deadlineMs, failpoint },
      {
        transfer: async (captured) => {
          const arrival = endpoint.call(target, 'arrive', { order, captured })
          // Ignore a rejection that arrives after the timeout.
          arrival.catch(() => undefined)
          endpoint.flush(target)
          failpoint?.('sent', home.top)
          await withTimeout(host, arriveMsMax, arrival)
        },
        decide: (fault) =>
          fault === undefined || this.#decisions.abort(order) === 'committed'
            ? { type: 'committed', fault }
            : { type: 'aborted', fault },
        committed: () => failpoint?.('discarded', home.top),
      },
    )
  }

  /** Restores a root and activates it only if setting the commit flag succeeds. */
  arrive(order: ThreadMoveRequest, captured: Captured): void {
    const { endpoint } = this.#rootHost
    const { host, guardian } = endpoint.runtime
    const { top: rootPath, epoch } = order.home
    // Produced by `CarriedAsks` on the source thread.
    const context = restoreContextOf(this.#rootHost, (data) =>
      originOfCarried(endpoint, 0, data as CarriedAsk),
    )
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
    arrival.activate(order.from)
    if (order.isPassing === true) pauseSubtree(arrival.root)
    this.#failpoint?.('activated', rootPath)
  }
}

function moveAborted(rootPath: string): Fault {
  return new Fault('move-given-up', `Cannot move "${rootPath}": the move was aborted before it committed`, {
    hint: 'Run "threads" to check whether the target is busy, then retry.',
  })
}
