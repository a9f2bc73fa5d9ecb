// Works out the effect of `parent` in DuckDB, because a ClickHouse mutation cannot join the loaded rows.
import { isInteger, requireColumn, scan, withDeclarations } from '../../data/columns.ts'
import { comparableIn, isStale, reportStale } from '../load-rule.ts'
import type { Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { LoadPlan } from '../load-plan.ts'

/**
 * Returns the rows whose parent is not outdated, and the ids of the stored rows that their parents no longer have.
 * @param stored the key and version of each stored row, and its `_troupe_id`
 */
export async function planChildren(
  workspace: Workspace,
  plan: LoadPlan,
  parents: NonNullable<LoadPlan['parents']>,
  stored: Table,
): Promise<{ current: Table; removed: Table }> {
  const { rows, key } = plan
  function same(names: readonly string[]): string {
    const tests = names.map((name) => {
      // Comparing a stored text as a number would match 007 with 7.
      const loaded = requireColumn(rows.columns, name)
      const own = requireColumn(stored.columns, name)
      const column = isInteger(loaded.type) && own.type === 'VARCHAR' ? own : loaded
      return `${comparableIn('stored', column)} = ${comparableIn('loaded', column)}`
    })
    return tests.join(' AND ')
  }
  const isOlder = isStale(plan, 'delete', comparableIn)
  const current = await workspace.table(`FROM ${scan(rows)} AS loaded
    WHERE NOT EXISTS (FROM ${scan(stored)} AS stored WHERE ${same(parents.key)} AND ${isOlder})`)
  reportStale(workspace, plan, rows.rows - current.rows)
  const removed = await workspace.table(`SELECT _troupe_id FROM ${scan(stored)} AS stored
    WHERE EXISTS (FROM ${scan(parents.rows)} AS loaded WHERE ${same(parents.key)} AND NOT ${isOlder})
      AND NOT EXISTS (FROM ${scan(rows)} AS loaded WHERE ${same(key)})`)
  return { current: withDeclarations(current, rows.columns), removed }
}
