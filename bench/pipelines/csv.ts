// CSV to Parquet. Each conversion has its own process, so that its peak memory can be measured.
import { execFileSync } from 'node:child_process'
import { duckdb, median, orders, runTasks, scratch, timeMs } from './support.ts'
import type { Report } from '../standalone.ts'

/** Single runs differ by more than the two peers do, so this workload needs more rounds than the others. */
const rounds = 7

export async function csvToParquet(report: Report): Promise<void> {
  for (const millions of [2, 10]) {
    using folder = scratch()
    await duckdb(`COPY (${orders(millions * 1e6)}) TO '${folder.path}/in.csv'`)
    const figures = []
    for (let round = 0; round < rounds; round++) {
      for (const peer of ['duckdb', 'troupe']) {
        const output = execFileSync(process.execPath, [
          ...process.execArgv,
          import.meta.filename,
          peer,
          folder.path,
        ])
        for (const [metric, value, unit] of JSON.parse(output.toString()) as [string, number, string][])
          figures.push({ peer, metric: `${millions}M rows ${metric}`, value, unit })
      }
    }
    for (const group of Map.groupBy(figures, ({ peer, metric }) => peer + metric).values()) {
      if (group[0] !== undefined) report({ ...group[0], value: median(group.map(({ value }) => value)) })
    }
  }
}

if (import.meta.main) {
  const [peer, folder = ''] = process.argv.slice(2)
  const tasks = { a: { read: { path: 'in.csv' } }, b: { inputs: ['a'], write: { path: 'out.parquet' } } }
  const durationMs =
    peer === 'troupe'
      ? (await runTasks(folder, tasks)).durationMs
      : await timeMs(() => duckdb(`COPY (FROM '${folder}/in.csv') TO '${folder}/bare.parquet'`))
  const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage()
  const cpuMs = (userCPUTime + systemCPUTime) / 1000
  console.log(
    JSON.stringify([
      ['run', durationMs, 'ms'],
      ['CPU with start-up', cpuMs, 'ms'],
      ['peak memory', maxRSS / 1024, 'MiB'],
    ]),
  )
}
