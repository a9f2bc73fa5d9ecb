// The tables and columns that a replica must not copy. Each is known by every identity and name that it has had, so it
// stays excluded both when it is renamed and when it is dropped and created again. The ids of a table's partitions
// count as its own, so a partition stays excluded when it is detached.
import type { SourceTable, TableIdentity } from './source-tables.ts'

export interface Exclusion {
  /** `TABLE` or `TABLE.COLUMN`, as the user wrote it. */
  readonly rule: string
  /** Missing until the rule has matched. */
  readonly table?: { readonly id: number; readonly name: string }
  /** The number is 0 for a partition, which numbers its columns differently. */
  readonly column?: { readonly number: number; readonly name: string }
}

const nameOf = ({ rule, table, column }: Exclusion): string =>
  column ? `${table?.name}.${column.name}` : (table?.name ?? rule)

const rulesOf = (all: readonly Exclusion[]): Set<string> => new Set(all.map(({ rule }) => rule))

export function excludedNames(all: readonly Exclusion[] = []): string[] {
  return [...new Set(all.map(nameOf))].toSorted()
}

export class Exclusions {
  /** Replaced whenever it grows. */
  all: readonly Exclusion[]
  /** The JSON of each of them. */
  readonly #known: Set<string>

  constructor(
    stored: readonly Exclusion[] = [],
    exclude: readonly string[] = [],
    include: readonly string[] = [],
  ) {
    const lifted = new Set(stored.filter((each) => include.includes(nameOf(each))).map(({ rule }) => rule))
    this.all = stored.filter(({ rule }) => !lifted.has(rule))
    this.#known = new Set(this.all.map((each) => JSON.stringify(each)))
    for (const rule of exclude) this.#add({ rule })
  }

  /** Returns whether the table is excluded, and remembers its identity and name if so. */
  matchTable({ id, name, partitions }: TableIdentity): boolean {
    const found = this.all.filter((each) => !each.column && (each.table?.id === id || nameOf(each) === name))
    for (const rule of rulesOf(found))
      for (const each of [id, ...partitions]) this.#add({ rule, table: { id: each, name } })
    return found.length > 0
  }

  /** Like `matchTable`. */
  matchColumn(table: TableIdentity, { number, name }: { number: number; name: string }): boolean {
    const found = this.all.filter(
      (each) =>
        nameOf(each) === `${table.name}.${name}` ||
        (each.table?.id === table.id && (each.column?.number === number || each.column?.name === name)),
    )
    for (const rule of rulesOf(found)) {
      this.#add({ rule, table: { id: table.id, name: table.name }, column: { number, name } })
      for (const id of table.partitions)
        this.#add({ rule, table: { id, name: table.name }, column: { number: 0, name } })
    }
    return found.length > 0
  }

  /** The name of an excluded table or column that a copy of this table would reveal, because it became a partition. */
  revealedBy({ partitions, columns }: SourceTable): string | undefined {
    const found = this.all.find(
      ({ table, column }) =>
        table !== undefined &&
        partitions.includes(table.id) &&
        (column === undefined || columns.some(({ name }) => name === column.name)),
    )
    return found && nameOf(found)
  }

  #add(exclusion: Exclusion): void {
    const text = JSON.stringify(exclusion)
    if (this.#known.has(text)) return
    this.#known.add(text)
    this.all = [...this.all, exclusion]
  }
}
