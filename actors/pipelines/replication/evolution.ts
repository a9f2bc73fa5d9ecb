// Decides whether the log is enough to follow a table from one description to the next, or a new copy is needed.
import type { Client } from 'pg'
import type { Shape, SourceColumn, SourceTable } from './source-tables.ts'

export interface KnownColumn extends Pick<SourceColumn, 'number' | 'name' | 'type' | 'typeId'> {
  /** For a column that was added after the copy: its value in changes from before it existed. */
  readonly fill?: string | null | undefined
}

/** What a consumer stores about the columns that it has. */
export interface Layout extends Pick<SourceTable, 'id' | 'origin' | 'width'> {
  readonly columns: readonly KnownColumn[]
  /** Every name that a column has had since the copy. The log has only names, so each must mean one column. */
  readonly names: readonly (readonly [name: string, number: number])[]
}

export function layoutOf({ id, origin, width, columns, hidden }: SourceTable): Layout {
  return {
    id,
    origin,
    width,
    columns: columns.map(({ number, name, type, typeId }) => ({ number, name, type, typeId })),
    names: [...columns, ...hidden].map(({ name, number }) => [name, number]),
  }
}

const textTypeIds = new Set([25, 1043])
export const hasSameText = (a: number, b: number): boolean =>
  a === b || (textTypeIds.has(a) && textTypeIds.has(b))

/** Returns the next layout, or the reason for a new copy. States of the first format have no layout. */
export async function evolve(
  client: Client,
  shape: Shape,
  layout: Layout | undefined,
  now: SourceTable,
): Promise<Layout | string> {
  const next = layout ? nextLayout(layout, now) : shape.signature === now.shape.signature && layoutOf(now)
  if (next === false) return 'The key, columns or publication of the table have changed'
  for (const id of Object.keys(shape.storage ? { ...shape.storage, ...now.shape.storage } : {})) {
    const [old, current] = [shape.storage?.[id], now.shape.storage[id]]
    if (old === undefined && (await startedEmpty(client, id))) continue
    if (old === undefined || current === undefined || old.attached !== current.attached)
      return 'The partitions of the table have changed'
    // The truncation of a single partition is not published.
    if (old.file !== current.file && current.attached !== null)
      return 'A partition of the table was truncated or rewritten'
    // VACUUM FULL and TRUNCATE replace only the file.
    if (old.file !== current.file && old.columns !== current.columns)
      return 'A column of the table was rewritten'
  }
  const isRenamed = Object.entries(shape.labels ?? {}).some(([id, label]) => now.shape.labels[id] !== label)
  return isRenamed ? 'A value of an enum was renamed, or a composite type has changed' : next
}

function nextLayout(before: Layout, now: SourceTable): Layout | false {
  const added = now.columns.filter(({ number }) => number > before.width)
  // A column that was added and dropped again may have had the name of another.
  if (before.origin !== now.origin || added.length !== now.width - before.width) return false
  const names = new Map(before.names)
  const columns = []
  for (const { number, name, type, typeId, isGenerated, initial } of now.columns) {
    const old = before.columns.find((column) => column.number === number)
    if ((names.get(name) ?? number) !== number) return false
    if (old ? !hasSameText(old.typeId, typeId) : isGenerated || number <= before.width) return false
    names.set(name, number)
    columns.push({ number, name, type, typeId, fill: old ? old.fill : initial })
  }
  return { ...before, width: now.width, columns, names: [...names] }
}

/**
 * Whether the log has every row of a new partition: it was never truncated, and is empty or was created as a partition.
 * ATTACH updates the catalog rows of all user columns, but not those of the system columns.
 */
async function startedEmpty(client: Client, id: string): Promise<boolean> {
  const { rowCount } = await client.query(
    `SELECT FROM pg_class WHERE oid = $1 AND relfilenode IN (0, oid) AND (pg_relation_size(oid) = 0 OR EXISTS (
       SELECT FROM pg_attribute own JOIN pg_attribute fixed USING (attrelid)
       WHERE attrelid = $1 AND own.attnum > 0 AND fixed.attnum = -1 AND own.xmin = fixed.xmin AND own.cmin = fixed.cmin))`,
    [id],
  )
  return rowCount === 1
}
