// Writes a simulation's log as NDJSON.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runLogText } from '../testing/history/run-log.ts'
import type { Outcome } from './simulation.ts'

/** Overwrites any file for the same seed. @returns the path */
export function writeHistory(outcome: Outcome, folder: string): string {
  mkdirSync(folder, { recursive: true })
  const file = join(folder, `seed-${outcome.plan.seed}.ndjson`)
  writeFileSync(file, runLogText(outcome.log))
  return file
}
