// Gives each field of a source's records one column name for good. SQL compares names without case, so of `id` and `ID`
// the later one becomes `ID_2`, whether it arrives in the same record, another file or another run.
import { uniqueNames } from './columns.ts'
import type { Column } from './columns.ts'

export type NamedField = readonly [field: string, column: string]

export class FieldNames {
  readonly #columns: Map<string, string>
  readonly #known: ReadonlySet<string>

  /** @param known the columns of earlier runs. Releases up to 0.3.0 did not record their fields. */
  constructor(named: readonly NamedField[], known: readonly Column[]) {
    this.#known = new Set(known.map(({ name }) => name))
    this.#columns = new Map(named.filter(([, column]) => this.#known.has(column)))
  }

  get all(): NamedField[] {
    return [...this.#columns]
  }

  /** Returns the column of each field. */
  assign(fields: readonly string[]): string[] {
    const added = fields
      .filter((field) => !this.#columns.has(field))
      .toSorted((a, b) => Number(this.#known.has(b)) - Number(this.#known.has(a)))
    const names = uniqueNames([...this.#columns.values(), ...added]).slice(this.#columns.size)
    for (const [index, field] of added.entries()) this.#columns.set(field, names[index] ?? field)
    return fields.map((field) => this.#columns.get(field) ?? field)
  }
}
