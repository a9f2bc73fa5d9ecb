// A restored, paused subtree on the target of a move. It is either activated or disposed.
import { detached, closed, down, ended } from '../cell/cell-flags.ts'
import { countCell } from './captured-subtree.ts'
import { claimJournal } from '../durable/recovery.ts'
import { SUPERSEDED } from '../protocol/exit.ts'
import { unpause } from './quiesce.ts'
import type { Captured } from './captured.ts'
import type { Cell } from '../cell/cell.ts'
import type { ActorTimer } from '../handlers/actor-timer.ts'

/** A timer and its delay from activation. */
export interface RestoredTimer {
  readonly tick: ActorTimer
  readonly remainingMs: number
}

export class RestoredSubtree {
  readonly root: Cell
  readonly captured: Captured
  /** The cells whose state this node's release has converted. */
  converted: ReadonlySet<Cell> = new Set()
  readonly #cells: readonly Cell[]
  readonly #ticks: readonly RestoredTimer[]
  #isOver = false

  /** @param cells in capture order */
  constructor(captured: Captured, cells: readonly Cell[], ticks: readonly RestoredTimer[]) {
    this.captured = captured
    this.#cells = cells
    this.#ticks = ticks
    // A capture always contains its root.
    this.root = cells[0] as Cell
  }

  /** Hides the cells from local routing while the move is uncommitted. */
  hide(): void {
    for (const cell of this.#cells) cell.flags |= detached
  }

  /** Makes the cells routable. Messages queue until activation. */
  show(): void {
    if (this.#isOver) return
    for (const cell of this.#cells) cell.flags &= ~detached
  }

  /** Whether any cell has a journal; the source node owns those until `claimJournals`. */
  get isDurable(): boolean {
    return this.captured.cells.some(({ durable }) => durable !== undefined)
  }

  /**
   * Takes ownership of the journals.
   * @throws {Fault} those of `claimJournal`; the captured state is then unusable
   */
  async claimJournals(): Promise<void> {
    await Promise.all(
      this.#cells.map(async (cell, index) => {
        const durable = this.captured.cells[index]?.durable
        if (durable !== undefined) await claimJournal(cell, durable, this.converted.has(cell))
      }),
    )
  }

  /**
   * Resumes timers and message processing.
   * @param from where the move began, such as `node a`; left out if the root only passes through this thread
   */
  activate(from?: string): void {
    this.show()
    if (this.#end()) return
    for (const { tick, remainingMs } of this.#ticks) tick.resumeIn(remainingMs)
    for (const [index, cell] of this.#cells.entries()) this.#startLater(cell, index)
    for (const cell of this.#cells) cell.host.supervision.resume(cell)
    for (const cell of this.#cells) cell.extrasIfAny?.durable?.start()
    this.root.host.events.emit('moved-here', this.root, from === undefined ? undefined : { from })
    unpause(this.#cells)
  }

  /** Removes the subtree after an aborted move, unless it was already killed. */
  dispose(): void {
    const { root } = this
    if (this.#end() || (root.flags & ended) !== 0) return
    for (const cell of this.#cells) removeRestoredCell(cell)
    if (root.parent === undefined) return
    root.parent.unlink(root)
    root.host.supervision.childRemoved(root.parent, root, SUPERSEDED)
  }

  #startLater(cell: Cell, index: number): void {
    const data = this.captured.cells[index]
    if (data === undefined) return
    const { startsInMs, startsAlone } = data
    if (startsAlone) cell.host.supervision.scheduleStart(cell, Math.max(0, startsInMs ?? 0))
    else if (startsInMs !== undefined) cell.extras.nextStartMs = cell.host.clock.now() + startsInMs
  }

  #end(): boolean {
    const wasOver = this.#isOver
    this.#isOver = true
    return wasOver
  }
}

/** Unregisters a restored cell without notifying watchers. */
export function removeRestoredCell(cell: Cell): void {
  if (cell.hasName) cell.host.registry.delete(cell.path)
  countCell(cell, -1)
  cell.flags |= ended | closed | down | detached
  cell.self = undefined
}
