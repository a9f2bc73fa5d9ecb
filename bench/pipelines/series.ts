// Recomputes the totals of a year of daily files, in a pipeline and in DuckDB alone.
import { readFileSync, writeFileSync } from 'node:fs'
import { duckdb, median, runTasks, scale, scratch } from './support.ts'
import { getOrInsert } from '../../actors/shared/get-or-insert.ts'
import type { Report } from '../standalone.ts'

const totalsOf = (source: string): string =>
  `SELECT day, category, sum(amount)::DECIMAL(18,2) AS total FROM ${source} GROUP BY ALL ORDER BY ALL`

export async function yearOfFiles(report: Report): Promise<void> {
  using folder = scratch()
  for (let index = 0; index < 365 * scale; index++) {
    const day = new Date(Date.UTC(2026, 0, 1 + index)).toISOString().slice(0, 10)
    const rows = Array.from(
      { length: 10_000 },
      (_, row) =>
        `${index * 10_000 + row},${day},category ${row % 20},${(((row * 7919 + index) % 100_000) / 100).toFixed(2)}\n`,
    )
    writeFileSync(`${folder.path}/sales_${day}.csv`, `id,day,category,amount\n${rows.join('')}`)
  }
  const peers = {
    duckdb: () => duckdb(`COPY (${totalsOf(`'${folder.path}/sales_*.csv'`)}) TO '${folder.path}/duckdb.csv'`),
    troupe: () =>
      runTasks(folder.path, {
        sales: { read: { path: 'sales_*.csv', series: true } },
        totals: { inputs: ['sales'], sql: totalsOf('sales') },
        load: { inputs: ['totals'], write: { path: 'troupe.csv' } },
      }),
  }
  const times = new Map<string, number[]>()
  for (let round = 0; round < 3; round++)
    for (const [peer, run] of Object.entries(peers)) {
      const startMs = performance.now()
      await run()
      getOrInsert(times, peer, []).push(performance.now() - startMs)
    }
  if (!readFileSync(`${folder.path}/troupe.csv`).equals(readFileSync(`${folder.path}/duckdb.csv`)))
    throw new Error('The totals differ')
  for (const [peer, values] of times)
    report({ peer, metric: 'a year of files', value: median(values), unit: 'ms' })
}
