// The committed state of a large entity, as plain objects that no app code ever gets.
//
// A handler works on a copy of its own. Its change is found by comparison and applied to the tree, so a reference that
// it keeps changes nothing and shows nothing later. Within a transaction, each handler's change leads to a working
// tree, which shares its unchanged parts with the committed one.
import { freezeCopy } from '../../../base/copy-data.ts'
import { applyChange } from './apply.ts'
import { Comparison } from './comparison.ts'
import { copyOf, mark, objectsIn } from './shapes.ts'
import { TreeBuilder, UnfitState } from './tree-builder.ts'
import type { Change } from '../../../contracts/commit.ts'

export interface Difference {
  /** Undefined if there is none. */
  readonly change: Change | undefined
  /** At least as many values as the tree has after the change. */
  readonly values: number
}

export class StateTree {
  #committed: unknown
  #working: unknown
  /** What leads from the committed tree to the working one. */
  #changes: Change[] = []
  /** The objects that the running handler has got, by number. */
  #lent: unknown[] = []
  /** An upper bound, because a removal does not lower it. */
  #values: number

  private constructor(root: unknown, values: number) {
    this.#committed = this.#working = root
    this.#values = values
  }

  static of(state: unknown): StateTree | UnfitState {
    return orUnfit(() => {
      const builder = new TreeBuilder(0)
      const root = builder.build(state)
      return new StateTree(root, builder.values)
    })
  }

  /** Only for the runtime, which must not change it. */
  get working(): unknown {
    return this.#working
  }

  /** A copy of the working tree for the handler, which `compare` recognizes. */
  lend(): unknown {
    return copy(this.#working, (this.#lent = slotsFor(this.#working)))
  }

  workingCopy(): unknown {
    return copy(this.#working, slotsFor(this.#working))
  }

  frozenCommittedCopy(): unknown {
    const copies = slotsFor(this.#committed)
    const root = copy(this.#committed, copies)
    for (const one of copies) if (!ArrayBuffer.isView(one)) freezeCopy(one as object)
    return root
  }

  /** Changes nothing. */
  compare(own: unknown): Difference | UnfitState {
    if (Object.is(own, this.#working)) return { change: undefined, values: this.#values }
    return orUnfit(() => {
      const comparison = new Comparison(this.#lent, this.#values)
      return { change: comparison.run(this.#working, own), values: comparison.builder.values }
    })
  }

  /** All changes since the last commit, ending with this one. */
  changesWith({ change }: Difference): readonly Change[] {
    return change === undefined ? this.#changes : [...this.#changes, change]
  }

  /** Takes a change into the working tree, so that it can still be undone. @returns that tree */
  advance(difference: Difference): unknown {
    this.#changes = [...this.changesWith(difference)]
    return this.#apply(difference, true)
  }

  /** Call after the changes were encoded, since their values become parts of the tree. @returns the committed tree */
  commit(difference: Difference): unknown {
    this.#changes = []
    return (this.#committed = this.#apply(difference, false))
  }

  /** @returns the committed tree */
  undo(): unknown {
    this.#changes = []
    this.#lent = []
    return (this.#working = this.#committed)
  }

  #apply({ change, values }: Difference, keepsOriginal: boolean): unknown {
    this.#lent = []
    this.#values = values
    if (change !== undefined) this.#working = applyChange(this.#working, change, { keepsOriginal, changed })
    return this.#working
  }
}

function changed(now: object, before: object, hasOtherKeys: boolean): void {
  mark(now, hasOtherKeys ? undefined : before)
}

function slotsFor(root: unknown): unknown[] {
  // oxlint-disable-next-line unicorn/no-new-array
  return new Array<unknown>(objectsIn(root))
}

function copy(root: unknown, copies: unknown[]): unknown {
  return copyOf(root, { copies, at: 0 })
}

function orUnfit<T>(work: () => T): T | UnfitState {
  try {
    return work()
  } catch (error) {
    if (error instanceof UnfitState) return error
    throw error
  }
}
