// Text files to Parquet. Each conversion has its own process, so that its CPU time and peak memory can be measured.
import { readFileSync, writeFileSync } from 'node:fs'
import { duckdb, inProcess, median, orders, printUsage, runTasks, scale, scratch } from './support.ts'
import type { Report } from '../standalone.ts'

/** Single runs differ by more than the two peers do, so this workload needs more rounds than the others. */
const rounds = scale < 1 ? 1 : 7

/** For each file, how bare DuckDB reads it. */
const readers = {
  'in.csv': (path: string) => `'${path}'`,
  'in.jsonl': (path: string) => `'${path}'`,
  'windows.csv': (path: string) => `read_csv('${path}', encoding = 'latin-1')`,
}

export const toParquet =
  (name: keyof typeof readers, sizes: readonly number[]) =>
  async (report: Report): Promise<void> => {
    for (const millions of sizes.map((size) => size * scale)) {
      using folder = scratch()
      const path = `${folder.path}/${name}`
      await duckdb(`COPY (${orders(millions * 1e6)}) TO '${path}'`)
      if (name === 'windows.csv')
        writeFileSync(path, readFileSync(path, 'latin1').replaceAll('customer ', 'Müller '), 'latin1')
      const figures = Array.from({ length: rounds }).flatMap(() =>
        ['duckdb', 'troupe'].flatMap((peer) =>
          inProcess(peer, `${millions}M rows`, import.meta.filename, [peer, folder.path, name]),
        ),
      )
      for (const group of Map.groupBy(figures, ({ peer, metric }) => peer + metric).values()) {
        if (group[0] !== undefined) report({ ...group[0], value: median(group.map(({ value }) => value)) })
      }
    }
  }

if (import.meta.main) {
  const [peer, folder, name] = process.argv.slice(2) as [string, string, keyof typeof readers]
  const tasks = {
    a: { read: { path: name, ...(name === 'windows.csv' && { encoding: 'windows-1252' }) } },
    b: { inputs: ['a'], write: { path: 'out.parquet' } },
  }
  // A server loads its code once, so that is measured apart.
  await duckdb('SELECT 1')
  if (peer === 'troupe') await runTasks(folder, { a: { sql: 'SELECT 1' } })
  await printUsage(() =>
    peer === 'troupe'
      ? runTasks(folder, tasks)
      : duckdb(`COPY (FROM ${readers[name](`${folder}/${name}`)}) TO '${folder}/bare.parquet'`),
  )
}
