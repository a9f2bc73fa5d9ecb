// The tables and columns that a replica must not copy. Each is known by every identity and name that it has had, so it
// stays excluded both when it is renamed and when it is dropped and created again. The ids of a table's partitions
// count as its own, so a partition stays excluded when it is detached.
import { Fault } from 'troupe'
import type { Layout } from './evolution.ts'
import type { SourceTable, TableIdentity } from './source-tables.ts'

export interface Exclusion {
  /** `TABLE` or `TABLE.COLUMN`, as the user wrote it. */
  readonly rule: string
  /** Missing until the rule has matched. */
  readonly table?: { readonly id: number; readonly name: string }
  readonly column?: { readonly number: number; readonly name: string }
}

const nameOf = ({ rule, table, column }: Exclusion): string =>
  column ? `${table?.name}.${column.name}` : (table?.name ?? rule)

const rulesOf = (all: readonly Exclusion[]): Set<string> => new Set(all.map(({ rule }) => rule))

function isColumnOf(
  exclusion: Exclusion,
  table: TableIdentity,
  { number, name }: { number: number; name: string },
): boolean {
  if (nameOf(exclusion) === `${table.name}.${name}`) return true
  const { column } = exclusion
  return exclusion.table?.id === table.id && (column?.number === number || column?.name === name)
}

export function excludedNames(all: readonly Exclusion[] = []): string[] {
  return [...new Set(all.map(nameOf))].toSorted()
}

/** The names by which a table or one of its partitions, and their columns, could be excluded. */
const namesOf = ({ columns, hidden }: SourceTable, name: string): string[] => [
  name,
  ...[...columns, ...hidden].map((column) => `${name}.${column.name}`),
]

/** Throws for a key column, a single partition, and a name with a schema or in another case. */
export function checkExclusion(
  rule: string,
  tables: readonly SourceTable[],
  copied: readonly SourceTable[],
  schema: string,
): void {
  for (const table of copied) {
    if (table.key.some((column) => `${table.name}.${column}` === rule))
      throw new Fault('option-invalid', `Cannot exclude "${rule}": it is part of the primary key`, {
        hint: 'Keep the column, or exclude the whole table.',
      })
    if (table.partitions.some(({ name }) => namesOf({ ...table, hidden: [] }, name).includes(rule)))
      throw new Fault('table-unknown', `Cannot exclude "${rule}": it is in a partition of "${table.name}"`, {
        hint: 'Name the partitioned table instead.',
      })
  }
  const names = tables.flatMap((table) => namesOf(table, table.name))
  const meant = names.find((name) =>
    [name, `${schema}.${name}`].some((spelling) => spelling.toLowerCase() === rule.toLowerCase()),
  )
  if (meant !== undefined && !names.includes(rule))
    throw new Fault('table-unknown', `There is no table "${rule}" to exclude`, { hint: `Write "${meant}".` })
}

export class Exclusions {
  /** Replaced whenever it grows. */
  all: readonly Exclusion[]
  /** The JSON of each of them. */
  readonly #known: Set<string>
  readonly #included: readonly string[]

  constructor(
    stored: readonly Exclusion[] = [],
    exclude: readonly string[] = [],
    include: readonly string[] = [],
  ) {
    const lifted = new Set(stored.filter((each) => include.includes(nameOf(each))).map(({ rule }) => rule))
    this.all = stored.filter(({ rule }) => !lifted.has(rule))
    this.#known = new Set(this.all.map((each) => JSON.stringify(each)))
    this.#included = include
    for (const rule of exclude) this.#add({ rule })
  }

  /** Returns whether the table is excluded, and remembers its identity and name if so. */
  matchTable({ id, name, partitions }: TableIdentity): boolean {
    const found = this.all.filter((each) => !each.column && (each.table?.id === id || nameOf(each) === name))
    for (const rule of rulesOf(found))
      for (const each of [{ id }, ...partitions]) this.#add({ rule, table: { id: each.id, name } })
    return found.length > 0
  }

  /** Like `matchTable`. */
  matchColumn(table: TableIdentity, { number, name }: { number: number; name: string }): boolean {
    const found = this.all.filter((each) => isColumnOf(each, table, { number, name }))
    for (const rule of rulesOf(found)) {
      this.#add({ rule, table: { id: table.id, name: table.name }, column: { number, name } })
      for (const { id, numbers } of table.partitions)
        this.#add({ rule, table: { id, name: table.name }, column: { number: numbers[name] ?? 0, name } })
    }
    return found.length > 0
  }

  /** Says how a partition of this table would reveal an excluded table or column, if it would. */
  problemOfPartitions({ partitions, columns }: SourceTable): string | undefined {
    for (const { id, name, numbers } of this.all.length > 0 ? partitions : []) {
      const partition = { id, name, partitions: [] }
      // Few partitions have an exclusion, so the others are not compared column by column.
      const own = this.all.filter((each) => each.table?.id === id || nameOf(each).startsWith(name))
      if (own.length === 0) continue
      if (this.matchTable(partition)) {
        const rule = own.find((each) => each.table?.id === id && each.column === undefined)
        return `its partition "${name}" has the rows of the excluded "${rule ? nameOf(rule) : name}"`
      }
      const revealed = columns.find((column) =>
        own.some((each) => isColumnOf(each, partition, { ...column, number: numbers[column.name] ?? -1 })),
      )
      if (revealed === undefined) continue
      this.matchColumn(partition, { ...revealed, number: numbers[revealed.name] ?? -1 })
      return `its partition "${name}" has the values of the excluded "${name}.${revealed.name}"`
    }
    return undefined
  }

  /**
   * Like `problemOfPartitions`, for a table that the replica has never seen. It may be a partition that was created and
   * detached between two batches.
   */
  problemOfNewTable({ name, columns, possibleParents }: SourceTable): string | undefined {
    if (this.#included.includes(name)) return undefined
    const found = this.all.find(
      ({ table, column }) =>
        possibleParents.some(({ id }) => id === table?.id) &&
        (column === undefined || columns.some((each) => each.name === column.name)),
    )
    return found && `it may be a detached partition with the data of the excluded "${nameOf(found)}"`
  }

  /**
   * Like `problemOfNewTable`, for a table that may have been created under an excluded name and then renamed. PostgreSQL
   * records no former name, so this suspects every renamed table that was created while such a name may have been free.
   * @param isFirstStart the tables are those among which the user has chosen, unless an excluded one is gone already
   */
  problemOfRenamedTable(
    table: SourceTable,
    all: readonly SourceTable[],
    isFirstStart: boolean,
  ): string | undefined {
    if (!table.mayBeRenamed || this.#included.includes(table.name)) return undefined
    const has = (name: string): boolean => table.columns.some((column) => column.name === name)
    const found = this.all.find(({ table: excluded, column }) => {
      if (excluded === undefined || excluded.id === table.id) return false
      const holder = all.find(({ name }) => name === excluded.name)
      if (holder !== undefined && holder.id < table.id && holder.ages.named > table.ages.created) return false
      const original = all.find((each) => [each, ...each.partitions].some(({ id }) => id === excluded.id))
      // The successor of a dropped table may have any columns.
      if (original === undefined) return column === undefined || has(column.name) || table.hidden.length === 0
      if (isFirstStart) return false
      // The original was only moved aside, so its successor is known by having one of its columns besides the key.
      if (column !== undefined) return has(column.name)
      return original.columns.some(
        ({ name }) =>
          has(name) && (!original.key.includes(name) || original.key.length === original.columns.length),
      )
    })
    return (
      found &&
      `it may have been created as "${found.table?.name}" and renamed, and so have the data of the excluded "${nameOf(found)}"`
    )
  }

  /** Like `problemOfRenamedTable`, for a column that has appeared while an excluded one was dropped. */
  problemOfNewColumn(
    { id, name, columns, hidden }: SourceTable,
    before: Layout | undefined,
  ): string | undefined {
    if (before === undefined) return undefined
    const isNew = ({ number }: { number: number }): boolean => number > before.width
    const added = columns.find(
      (column) => isNew(column) && !this.#included.includes(`${name}.${column.name}`),
    )
    if (added === undefined) return undefined
    const dropped = this.all.filter(
      ({ table, column }) =>
        table?.id === id &&
        before.names.some(([, number]) => number === column?.number) &&
        !hidden.some(({ number }) => number === column?.number),
    )
    const [first] = dropped
    const count = new Set(dropped.map(({ column }) => column?.number)).size
    if (first === undefined || hidden.filter(isNew).length >= count) return undefined
    return `its new column "${name}.${added.name}" may be the excluded "${nameOf(first)}", recreated and renamed`
  }

  #add(exclusion: Exclusion): void {
    const text = JSON.stringify(exclusion)
    if (this.#known.has(text)) return
    this.#known.add(text)
    this.all = [...this.all, exclusion]
  }
}
