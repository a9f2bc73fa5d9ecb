// Remembers which table of the target has the rows of each table and partition of the source. Attaching, detaching and
// exchanging names move rows to another table, which must get the row security of their former holder first.
import type { SourceTable } from './source-tables.ts'
import type { ReplicaState } from './target.ts'

/** Names in the target, by object id in the source. Rows whose origin is uncertain have several holders. */
export type RowHolders = Readonly<Record<string, readonly string[]>>

const idsOf = (table: SourceTable): number[] => [table, ...table.partitions].map(({ id }) => id)

/** A state of release 0.3.0 has the ids only in the descriptions of its tables. */
export function holdersOf({ holders, tables }: ReplicaState): RowHolders {
  const described = tables.flatMap(({ name, layout, shape }) =>
    [layout?.id ?? [], Object.keys(shape?.storage ?? {})].flat().map((id) => [id, [name]] as const),
  )
  return { ...Object.fromEntries(described), ...holders }
}

/** Adds the tables and partitions that are seen for the first time. */
export function withNewRelations(holders: RowHolders, tables: readonly SourceTable[]): RowHolders {
  const next = { ...holders }
  for (const { id, name, partitions, possibleParents, problem } of tables) {
    for (const partition of partitions) next[partition.id] ??= [name]
    // The problem may be that the table is new, which it therefore remains.
    if (problem === undefined) next[id] ??= [name, ...possibleParents.map((parent) => parent.name)]
  }
  return next
}

/** Whether all rows of this table are recorded as its own. */
export function isSoleHolder(holders: RowHolders, table: SourceTable): boolean {
  return idsOf(table).every((id) => holders[id]?.length === 1 && holders[id][0] === table.name)
}

/** The other tables that have had some of this table's rows. */
export function formerHolders(holders: RowHolders, table: SourceTable): string[] {
  return [...new Set(idsOf(table).flatMap((id) => holders[id] ?? []))].filter((name) => name !== table.name)
}

export function heldBy(holders: RowHolders, table: SourceTable): RowHolders {
  return { ...holders, ...Object.fromEntries(idsOf(table).map((id) => [id, [table.name]])) }
}

/** Without `next`, the table was dropped from the target. */
export function renamedHolder(holders: RowHolders, name: string, next: string | undefined): RowHolders {
  return Object.fromEntries(
    Object.entries(holders).map(([id, names]) => [
      id,
      names.flatMap((each) => (each === name ? (next ?? []) : each)),
    ]),
  )
}
