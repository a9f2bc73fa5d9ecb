// Reads and writes test/durations.tsv: how long each check of .ci/long takes, and the commit of its last pass.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Pass {
  readonly seconds: number
  readonly commit: string
}

/** By the name of a check: a test file, `scenario NAME`, or a command. */
export type Durations = ReadonlyMap<string, Pass>

export const durationsPath = 'test/durations.tsv'
const file = join(import.meta.dirname, '../..', durationsPath)

export function readDurations(): Durations {
  const rows = readFileSync(file, 'utf8').matchAll(/^(.+)\t(\d+)\t(\w+)\r?$/gm)
  return new Map(
    Array.from(rows, ([, name = '', seconds, commit = '']) => [name, { seconds: Number(seconds), commit }]),
  )
}

export function writeDurations(durations: Durations): void {
  const rows = Array.from(durations, ([name, { seconds, commit }]) => `${name}\t${seconds}\t${commit}\n`)
  writeFileSync(file, rows.toSorted().join(''))
}
