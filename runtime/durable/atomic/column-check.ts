// Refuses a change that makes a field unfit for its SQL column, since one such entity fails the statements on its type.
import { Fault } from '../../faults/fault.ts'
import { unfitFields } from '../../definitions/sql-fit.ts'
import { tablesOf } from '../../definitions/sql-tables.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Table } from '../../definitions/sql-tables.ts'

const tablesByDefinition = new WeakMap<Cell['definition'], readonly Table[]>()
const none: ReadonlySet<string> = new Set()

export class ColumnCheck {
  readonly #cell: Cell
  /** The fields that the committed state already had unfit, which refuse no change. Undefined until it is known. */
  #unfit: ReadonlySet<string> | undefined = undefined

  constructor(cell: Cell) {
    this.#cell = cell
  }

  /** Call before a message, while the state in memory is the committed one. */
  begin(): void {
    if (this.#unfit !== undefined) return
    const unfit = this.#find()
    this.#unfit = unfit.size === 0 ? none : new Set(unfit.keys())
  }

  /** Call when the committed state has been replaced without a check. */
  reset(): void {
    this.#unfit = undefined
  }

  /** @throws {Fault} `state-unfit` */
  check(): void {
    for (const [field, problem] of this.#find())
      if (this.#unfit?.has(field) !== true)
        throw new Fault('state-unfit', `Cannot store the state of "${this.#cell.path}": ${problem}`, {
          hint: 'Refuse such a value in "accepts", or give the field another kind in "columns".',
        })
  }

  /** Call after a change has been stored. It may have repaired a field. */
  committed(): void {
    if (this.#unfit !== none) this.reset()
  }

  #find(): Map<string, string> {
    const { definition, state } = this.#cell
    const tables = tablesByDefinition.get(definition) ?? tablesOf(definition)
    tablesByDefinition.set(definition, tables)
    return unfitFields(tables, state)
  }
}
