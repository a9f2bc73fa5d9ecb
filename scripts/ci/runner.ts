// Runs checks, each in a process of its own, and prints a line for each. Only a failure prints its output.
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { costOf, isScenario, lanes, runsAlone } from './plan.ts'
import { scenarioFile } from './repository.ts'
import type { Durations } from './durations.ts'

export interface Result {
  readonly check: string
  /** A file that has skipped all of its tests has shown nothing. */
  readonly outcome: 'passed' | 'failed' | 'skipped'
  readonly seconds: number
}

export interface RunOptions {
  /** The folder for Vitest's JSON reports. */
  readonly reports: string
  readonly durations: Durations
  mayStart(): boolean
  ended(result: Result): void
}

/** Runs the checks that can share the machine first, the slowest ones before the others. */
export async function runChecks(checks: readonly string[], options: RunOptions): Promise<void> {
  const cost = (check: string): number => costOf(check, options.durations)
  const drain = async (queue: Iterable<string>): Promise<void> => {
    for (const check of queue) if (options.mayStart()) options.ended(await runCheck(check, options.reports))
  }
  const shared = checks
    .filter((check) => !runsAlone(check))
    .toSorted((a, b) => cost(b) - cost(a))
    .values()
  await Promise.all(Array.from({ length: lanes }, () => drain(shared)))
  await drain(checks.filter(runsAlone))
}

async function runCheck(check: string, reports: string): Promise<Result> {
  const report = join(reports, `${randomUUID()}.json`)
  const scenario = isScenario(check) ? { TEST_SCENARIO: check.slice('scenario '.length) } : undefined
  const startMs = performance.now()
  const child = spawn(
    process.execPath,
    ['node_modules/vitest/vitest.mjs', 'run', scenario ? scenarioFile : check],
    {
      env: { ...process.env, ...scenario, TEST_BUILD: '1', TEST_REPORT: report },
      stdio: ['ignore', 'pipe', 'pipe'],
    },
  )
  const output: Buffer[] = []
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => output.push(chunk))
  // A program that a test has left behind may keep the pipes open, so this does not wait for them to close.
  const [code] = (await once(child, 'exit')) as [number | null]
  child.stdout.destroy()
  child.stderr.destroy()
  const seconds = Math.ceil((performance.now() - startMs) / 1_000)
  const outcome = code !== 0 ? 'failed' : passedTestsOf(report) > 0 ? 'passed' : 'skipped'
  process.stdout.write(`${outcome.padEnd(7)} ${String(seconds).padStart(4)} s  ${check}\n`)
  if (outcome === 'failed') process.stdout.write(Buffer.concat(output))
  return { check, outcome, seconds }
}

function passedTestsOf(report: string): number {
  return (JSON.parse(readFileSync(report, 'utf8')) as { numPassedTests: number }).numPassedTests
}
