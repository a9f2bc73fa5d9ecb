// What a node needs in order to run pipelines, with or without a server.
import { mkdirSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { alertActor } from './alert-actor.ts'
import { catalogActor } from './catalog-actor.ts'
import { exportActor } from './export-actor.ts'
import { pipelineActor } from './pipeline-actor.ts'
import { runActor } from './run-actor.ts'
import { taskActor } from './task-actor.ts'
import type { App } from 'troupe'

export const entities: NonNullable<App['spec']['entities']> = [
  catalogActor,
  pipelineActor,
  runActor,
  taskActor,
  exportActor,
  alertActor,
]

/** Removes the temporary folders that earlier processes have left. */
export function removeStaleFiles(dataDir: string): void {
  const folder = join(dataDir, 'tmp')
  mkdirSync(folder, { recursive: true })
  for (const name of readdirSync(folder)) {
    const modifiedMs = statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? Infinity
    if (modifiedMs < performance.timeOrigin) rmSync(join(folder, name), { recursive: true, force: true })
  }
}
