// Lends copies of an entity's state to `index` and to read-only handlers, so that they cannot change what is stored.
import { copyData } from '../../base/copy-data.ts'
import { appliedTo } from '../state/replay.ts'
import type { Cell } from '../../cell/cell.ts'
import type { JournalEvent } from '../../contracts/commit.ts'

/** A state with more values is too large to copy for each use. Its copy is kept, and follows the events instead. */
const copiedValues = 500

export class LentState {
  readonly #cell: Cell
  #copy: { state: unknown; readonly isKept: boolean } | undefined = undefined

  constructor(cell: Cell) {
    this.#cell = cell
  }

  /** Call only while the state in memory is the committed one. */
  borrow(): unknown {
    if (this.#copy === undefined) {
      const facts = { values: 0, mayRepeat: false }
      const state = copyData(this.#cell.state, { facts })
      this.#copy = { state, isKept: facts.values > copiedValues }
    }
    return this.#copy.state
  }

  /** @returns the copy as its borrower has left it, if there is one */
  takeBack(): { readonly state: unknown } | undefined {
    const copy = this.#copy
    if (copy?.isKept === false) this.discard()
    return copy
  }

  follow(seq: number, events: readonly JournalEvent[]): void {
    const copy = this.#copy
    if (copy?.isKept !== true) return this.discard()
    const of = { definition: this.#cell.definition, id: this.#cell.path }
    try {
      for (const event of copyData(events)) copy.state = appliedTo(copy.state, of, seq, event)
    } catch {
      // The events have been applied to the real state, so a borrower must have changed this copy.
      this.discard()
    }
  }

  discard(): void {
    this.#copy = undefined
  }
}
