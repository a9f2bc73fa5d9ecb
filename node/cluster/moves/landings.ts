// Hands an incoming root from the main thread, which does the networking, to its worker thread.
import { Fault } from '../../../runtime/fault.ts'
import { holdStill, subtree, unpause } from '../../../runtime/quiesce.ts'
import type { Cell } from '../../../runtime/cell.ts'
import type { ClusterParts } from '../cluster-parts.ts'
import type { HomeEntry } from '../../threads/homes.ts'

/** Handoff faults retained until the source fetches them, which a live source does immediately. */
export const strandedKeptMax = 256

export class Landings {
  readonly #parts: Pick<ClusterParts, 'fleet' | 'definitions'>
  /** In-flight handoffs, by root path. */
  readonly #byTop = new Map<string, Promise<void>>()
  readonly #faults = new Map<string, Fault>()
  /** Number of failed handoffs. */
  stranded = 0

  constructor(parts: Pick<ClusterParts, 'fleet' | 'definitions'>) {
    this.#parts = parts
  }

  /**
   * Moves a newly arrived root to its thread, keeping it paused until then. @param thread null selects the least
   * loaded thread
   */
  land({ top, order }: HomeEntry, root: Cell, thread: number | null): void {
    const { fleet, definitions } = this.#parts
    const definition = definitions.get(order.definition)
    const slot = thread ?? fleet.slotOf(fleet.placeFor(top, { definition, wish: 'auto' }))
    if (slot === 0) return
    holdStill(root)
    const landing = fleet.move(top, slot).then(
      () => undefined,
      (error: unknown) => this.#strand(top, root, error),
    )
    this.#byTop.set(top, landing)
    void landing.then(() => this.#byTop.delete(top))
  }

  /** Resolves when the handoff is over, with its fault if it failed. */
  async ended(top: string): Promise<Fault | undefined> {
    await this.#byTop.get(top)
    const fault = this.#faults.get(top)
    this.#faults.delete(top)
    return fault
  }

  /** After a failed handoff the root runs on the main thread. */
  #strand(top: string, root: Cell, error: unknown): void {
    const fault = Fault.wrap(error, 'move-failed', `Cannot move "${top}" to its thread`)
    this.stranded++
    unpause(subtree(root))
    root.host.events.emit('stranded', root, fault)
    const [oldest] = this.#faults.keys()
    if (this.#faults.size >= strandedKeptMax && oldest !== undefined) this.#faults.delete(oldest)
    this.#faults.set(top, fault)
  }
}
