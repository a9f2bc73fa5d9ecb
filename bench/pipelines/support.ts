// Generated data and timed runs.
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DuckDBInstance } from '@duckdb/node-api'
import type { Pipeline, RunView } from 'troupe/pipelines'
import type { Measurement } from '../standalone.ts'

/** `SCALE=0.1` gives a quick trial. */
export const scale: number = Number(process.env['SCALE'] ?? 1)

export const scratch = (): Disposable & { path: string } =>
  mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))

export const orders = (
  rows: number,
): string => `SELECT range AS id, 'customer ' || hash(range) % 100000 AS customer,
  (hash(range) % 99999 / 100)::DECIMAL(9,2) AS amount, DATE '2024-01-01' + (range % 365)::INT AS day,
  ['DE', 'FR', 'US'][1 + range % 3] AS country FROM range(${rows})`

export async function duckdb(sql: string): Promise<void> {
  const instance = await DuckDBInstance.create(':memory:', { autoinstall_known_extensions: 'false' })
  const connection = await instance.connect()
  await connection.run(sql)
  connection.closeSync()
  instance.closeSync()
}

export async function runTasks(folder: string, tasks: Pipeline['tasks']): Promise<RunView> {
  const { runPipelineFile } = await import('troupe/pipelines')
  writeFileSync(join(folder, 'bench.json'), JSON.stringify({ name: 'bench', tasks }))
  const run = await runPipelineFile(join(folder, 'bench.json'))
  if (run.status !== 'succeeded') throw new Error(run.fault?.message)
  return run
}

/** Peers take turns for this many rounds, so that other load on the machine affects them alike. */
export const rounds = 3

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN
}

export async function timeMs(action: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await action()
  return performance.now() - startMs
}

/** Runs a module that calls `printUsage`, and returns its figures. */
export function inProcess(peer: string, size: string, file: string, args: readonly string[]): Measurement[] {
  const output = execFileSync(process.execPath, [...process.execArgv, file, ...args])
  return (JSON.parse(output.toString()) as [string, number, string][]).map(([metric, value, unit]) => ({
    peer,
    metric: `${size} ${metric}`,
    value,
    unit,
  }))
}

export const cpuMs = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1000

export async function printUsage(action: () => Promise<unknown>): Promise<void> {
  const startUpMs = cpuMs()
  const durationMs = await timeMs(action)
  console.log(
    JSON.stringify([
      ['run', durationMs, 'ms'],
      ['CPU', cpuMs() - startUpMs, 'ms'],
      ['CPU of start-up', startUpMs, 'ms'],
      ['peak memory', process.resourceUsage().maxRSS / 1024, 'MiB'],
    ]),
  )
}
