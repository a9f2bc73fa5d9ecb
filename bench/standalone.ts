// Suites that start their own servers and peers. Each is a `bench/NAME/main.ts` that exports `workloads`.
import { globSync } from 'node:fs'
import { dirname } from 'node:path'

export interface Measurement {
  /** What was measured: `troupe`, or the system that it is compared with. */
  readonly peer: string
  readonly metric: string
  readonly value: number
  readonly unit: string
  /** Default 1. */
  readonly runs?: number
  /** The lowest and highest value of the runs, if `value` is their median. */
  readonly range?: readonly [number, number]
}

export type Report = (measurement: Measurement) => void
export type Workloads = Readonly<Record<string, (report: Report) => Promise<void>>>

export const standaloneSuites: readonly string[] = globSync('*/main.ts', { cwd: import.meta.dirname })
  .map(dirname)
  .toSorted()

/** Runs the workloads named in `args`, or all of them, even if one fails. Returns the exit code. */
export async function runStandalone(suite: string, args: readonly string[]): Promise<number> {
  const { workloads } = (await import(`./${suite}/main.ts`)) as { workloads: Workloads }
  const names = args.filter((arg) => arg !== '--json')
  if (names.some((name) => !Object.hasOwn(workloads, name))) {
    console.error(`usage: npm run bench -- ${suite} [${Object.keys(workloads).join('|')}] [--json]`)
    return 2
  }
  let code = 0
  for (const workload of names.length > 0 ? names : Object.keys(workloads)) {
    const report: Report = ({ peer, metric, value, unit, runs = 1, range }) => {
      const shown = `${rounded(value)} ${unit}${range === undefined ? '' : ` (${range.map(rounded).join(' to ')})`}`
      console.log(
        args.includes('--json')
          ? JSON.stringify({ suite, peer, workload, metric, value, unit, runs, range })
          : `${`${workload}/${metric}`.padEnd(44)} ${peer.padEnd(18)} ${shown}`,
      )
    }
    await workloads[workload]?.(report).catch((error: unknown) => {
      console.error(`${workload} failed and is skipped:`, error)
      code = 1
    })
  }
  return code
}

function rounded(value: number): string {
  return value.toLocaleString('en', { maximumSignificantDigits: 4 })
}
