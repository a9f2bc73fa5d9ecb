// The tables and columns that a replica must not copy. Each is known by every identity and name that it has had, so it
// stays excluded both when it is renamed and when it is dropped and created again.
import { isDeepStrictEqual } from 'node:util'
import type { SourceTable } from './source-tables.ts'

export interface Exclusion {
  /** `TABLE` or `TABLE.COLUMN`, as the user wrote it. */
  readonly rule: string
  /** Missing until the rule has matched. */
  readonly table?: { readonly id: number; readonly name: string }
  readonly column?: { readonly number: number; readonly name: string }
}

const nameOf = ({ rule, table, column }: Exclusion): string =>
  column ? `${table?.name}.${column.name}` : (table?.name ?? rule)

export function excludedNames(all: readonly Exclusion[] = []): string[] {
  return [...new Set(all.map(nameOf))].toSorted()
}

export class Exclusions {
  /** Replaced whenever it grows. */
  all: readonly Exclusion[]

  constructor(
    stored: readonly Exclusion[] = [],
    exclude: readonly string[] = [],
    include: readonly string[] = [],
  ) {
    const lifted = new Set(stored.filter((each) => include.includes(nameOf(each))).map(({ rule }) => rule))
    this.all = stored.filter(({ rule }) => !lifted.has(rule))
    for (const rule of exclude) this.#add({ rule })
  }

  /** Returns whether the table is excluded, and remembers its identity and name if so. */
  matchTable({ id, name }: Pick<SourceTable, 'id' | 'name'>): boolean {
    const found = this.all.filter((each) => !each.column && (each.table?.id === id || nameOf(each) === name))
    for (const { rule } of found) this.#add({ rule, table: { id, name } })
    return found.length > 0
  }

  /** Like `matchTable`. */
  matchColumn(
    table: Pick<SourceTable, 'id' | 'name'>,
    { number, name }: { number: number; name: string },
  ): boolean {
    const found = this.all.filter(
      (each) =>
        nameOf(each) === `${table.name}.${name}` ||
        (each.table?.id === table.id && (each.column?.number === number || each.column?.name === name)),
    )
    for (const { rule } of found)
      this.#add({ rule, table: { id: table.id, name: table.name }, column: { number, name } })
    return found.length > 0
  }

  #add(exclusion: Exclusion): void {
    if (!this.all.some((each) => isDeepStrictEqual(each, exclusion))) this.all = [...this.all, exclusion]
  }
}
