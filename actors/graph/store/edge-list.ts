// Lists edges. Without an end, it scans them and calls `step`, so it must run within a query's budget.
import type { Edge } from '../model.ts'
import type { Database } from './database.ts'
import type { EdgeFilter } from './graph-index.ts'

export function listEdges(
  database: Database,
  { from, to, type, limit = 100, offset = 0 }: EdgeFilter,
): Edge[] {
  const filters = Object.entries({ 'a.id': from, 'b.id': to, 'e.type': type }).filter(
    ([, value]) => value !== undefined,
  )
  const [join, metered] =
    (from ?? to) === undefined ? ['CROSS JOIN', 'step(source) AND source > 0 AND'] : ['JOIN', '']
  const rows = database.all<Record<keyof Edge, string>>(
    `SELECT a.id AS "from", e.type, b.id AS "to", e.properties FROM edges e ${join} nodes a ON a.key = source
       ${join} nodes b ON b.key = target WHERE ${metered} +b.type IS NOT NULL ${filters.map(([column]) => `AND ${column} = ?`).join(' ')}
       LIMIT ? OFFSET ?`,
    ...filters.map(([, value]) => value ?? ''),
    limit,
    offset,
  )
  return rows.map((row) => ({
    from: row.from,
    type: row.type,
    to: row.to,
    properties: JSON.parse(row.properties) as Edge['properties'],
  }))
}
