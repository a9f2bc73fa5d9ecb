// Gives each field of a source's records one column name for good. SQL compares names without case, so of `id` and `ID`
// the later one becomes `ID_2`, whether it arrives in the same record, another file or another run.
import { Fault } from 'troupe'
import { uniqueNames } from './columns.ts'
import type { Column } from './columns.ts'

export type NamedField = readonly [field: string, column: string]

export class FieldNames {
  readonly #columns: Map<string, string>
  readonly #known: ReadonlySet<string>

  /** Only the columns of the earlier runs are known, and not which field has filled each. */
  readonly #lacksFields: boolean

  /** @param known the columns of earlier runs @param named their fields, unless the checkpoint lacks them */
  constructor(named: readonly NamedField[] | undefined, known: readonly Column[]) {
    this.#known = new Set(known.map(({ name }) => name))
    this.#columns = new Map(named?.filter(([, column]) => this.#known.has(column)))
    this.#lacksFields = named === undefined
  }

  get all(): NamedField[] {
    return [...this.#columns]
  }

  /** Returns the column of each field. @throws {Fault} `schema-drifted` */
  assign(fields: readonly string[]): string[] {
    const added = fields
      .filter((field) => !this.#columns.has(field))
      .toSorted((a, b) => Number(this.#known.has(b)) - Number(this.#known.has(a)))
    const names = uniqueNames([...this.#columns.values(), ...added]).slice(this.#columns.size)
    for (const [index, field] of added.entries()) {
      const column = names[index] ?? field
      if (this.#lacksFields && column !== field && !this.#known.has(column)) this.#refuseSplit(field, column)
      this.#columns.set(field, column)
    }
    return fields.map((field) => this.#columns.get(field) ?? field)
  }

  /** The earlier runs may have stored this field in the column of the same name, so a new column would split its values. */
  #refuseSplit(field: string, column: string): void {
    const earlier = this.#known.values().find((name) => name.toLowerCase() === field.toLowerCase())
    if (earlier === undefined) return
    throw new Fault(
      'schema-drifted',
      `Cannot give the field "${field}" the new column "${column}": earlier runs may have stored it in "${earlier}"`,
      {
        hint: 'Two fields differ only in case. Run "pipeline reset", and load all records into an empty table.',
      },
    )
  }
}
