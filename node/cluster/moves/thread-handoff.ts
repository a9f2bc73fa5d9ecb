// Hands an incoming root from the main thread, which does the networking, to its worker thread.
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { moveDeadlineMsDefault } from '../../hosting/root-moves/thread/thread-moves.ts'
import { pauseSubtree, subtree, unpause } from '../../../runtime/migration/quiesce.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { HomeEntry } from '../../hosting/directory/home-table.ts'

/** Handoff faults retained until the source fetches them, which a live source does immediately. */
export const strandedKeptMax = 256

/** A root that has come from another node to the main thread. */
export interface Landing {
  readonly root: Cell
  /** Null selects the root's own place, or else the least loaded thread. */
  readonly thread: number | null
  /** Such as `node a`. */
  readonly from: string
  /** @param from left out if the root goes on to a worker */
  activate(from: string | undefined): void
}

export class ThreadHandoff {
  readonly #deps: Pick<ClusterDeps, 'coordinator' | 'definitions'>
  /** In-flight handoffs, by root path. */
  readonly #byRoot = new Map<string, Promise<void>>()
  readonly #faults = new BoundedMap<string, Fault>(strandedKeptMax)
  /** Number of failed handoffs. */
  stranded = 0

  constructor(deps: Pick<ClusterDeps, 'coordinator' | 'definitions'>) {
    this.#deps = deps
  }

  /** Activates a newly arrived root, and moves it to its thread. The root is paused until it is there. */
  handOff({ top: rootPath, order }: HomeEntry, { root, thread, from, activate }: Landing): void {
    const { coordinator, definitions } = this.#deps
    let slot = 0
    try {
      slot = thread ?? coordinator.slotOf(coordinator.placeAgain(order, definitions.get(order.definition)))
    } finally {
      activate(slot === 0 ? from : undefined)
    }
    if (slot === 0) return
    pauseSubtree(root)
    const options = { deadlineMs: moveDeadlineMsDefault, sharesDedicated: thread === null, from }
    const handoff = coordinator.threadMoves.move(rootPath, slot, options).then(
      () => undefined,
      (error: unknown) => this.#onFailure(rootPath, root, error),
    )
    this.#byRoot.set(rootPath, handoff)
    void handoff.then(() => this.#byRoot.delete(rootPath))
  }

  /** Resolves when the handoff is over, with its fault if it failed. */
  async ended(rootPath: string): Promise<Fault | undefined> {
    await this.#byRoot.get(rootPath)
    const fault = this.#faults.get(rootPath)
    this.#faults.delete(rootPath)
    return fault
  }

  /** After a failed handoff the root runs on the main thread. */
  #onFailure(rootPath: string, root: Cell, error: unknown): void {
    const fault = Fault.wrap(error, 'move-failed', `Cannot move "${rootPath}" to its thread`)
    this.stranded++
    unpause(subtree(root))
    root.host.events.emit('stranded', root, fault)
    this.#faults.set(rootPath, fault)
  }
}
