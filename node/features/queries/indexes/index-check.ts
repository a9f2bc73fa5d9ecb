// Looks for damage in the SQLite file of a node's indexes, whose pages have no checksums.
// SQLite's own check compares the columns that have an SQL index. The other columns are compared with the journal.
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { computeFields, replayedAtOnce } from './stored-states.ts'
import { encodeFields, hasSameBytes, isIntactRow } from './row-data.ts'
import type { StoredRow } from './index-table.ts'
import type { EntityIndexDeps, EntityIndex } from './entity-index.ts'

interface CheckedRow extends Omit<StoredRow, 'digest'> {
  readonly shard: number
  readonly lacksItems: 0 | 1
}

/** @param pace awaited after each page of rows */
export async function checkIndexes(
  deps: EntityIndexDeps,
  indexes: readonly EntityIndex[],
  pace: () => unknown,
): Promise<void> {
  const { database } = deps
  if (database.discard === undefined || indexes.length === 0) return
  const [verdict] = await database
    .all<{ integrity_check: string }>('pragma integrity_check(1)', [], { isSlow: true })
    .catch(() => [])
  let isSound = verdict?.integrity_check === 'ok'
  for (const index of indexes) isSound &&= await repairRows(deps, index, pace)
  if (isSound) return
  await database.discard()
  deps.warn('The file of the query indexes was damaged, and is being rebuilt from the journal')
  for (const index of indexes) {
    index.reopen()
    deps.dropCachedResults(index.definition.name)
  }
}

/** @returns false for damage that writing a row again would not remove */
async function repairRows(deps: EntityIndexDeps, index: EntityIndex, pace: () => unknown): Promise<boolean> {
  for (
    let rows = await rowsAfter(deps, index, '');
    rows.length > 0;
    rows = await rowsAfter(deps, index, rows.at(-1)?.id ?? '')
  ) {
    if (rows.some(({ id, shard }) => shard !== shardOf(id))) return false
    const stored = rows.filter(({ data, dirty }) => data !== null && dirty === 0)
    const computed = await computeFields(
      deps,
      index.definition,
      stored.map(({ id }) => id),
    )
    const wrong: CheckedRow[] = []
    for (const [place, row] of stored.entries()) {
      const entity = computed[place]
      if (entity === undefined || 'error' in entity) continue
      if (row.seq > entity.seq) return false
      const data = entity.fields && encodeFields(deps.durability.codec, row.id, entity.fields)
      if (
        row.lacksItems === 1 ||
        data === null ||
        row.data === null ||
        !hasSameBytes(data, row.data) ||
        !isIntactRow(row)
      )
        wrong.push(row)
    }
    // A row that is merely about to be updated looks the same, so this is not reported.
    if (wrong.length > 0) {
      index.forgetResults()
      await index.recompute(wrong)
      deps.dropCachedResults(index.definition.name)
    }
    await pace()
  }
  return true
}

function rowsAfter({ database }: EntityIndexDeps, index: EntityIndex, id: string): Promise<CheckedRow[]> {
  return index.withTable(({ name, table, items }) =>
    database.all<CheckedRow>(
      `select id, shard, seq, wanted, dirty, data, digest is not null and not exists
        (select 1 from ${items} i where i.table_name = $1 and i.id = t.id and i.seq = t.stamp) as lacksItems
      from ${table} t where id > $2 order by id limit ${replayedAtOnce}`,
      [name, id],
    ),
  )
}
