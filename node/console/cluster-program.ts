// `troupe cluster`: creates and joins clusters and manages a node's keys.
import { clusterTasks } from './cluster-tasks.ts'
import { FamilyProgram } from './family-program.ts'
import type { ClusterTask } from './cluster-tasks.ts'
import type { ExitCode } from './outcome.ts'
import type { FamilySurroundings } from './family-program.ts'
import type { SessionOptions } from './session.ts'
import type { Surface } from './showing.ts'
import type { TrustDesk } from './trust-desk.ts'

export interface ClusterSurroundings extends Omit<FamilySurroundings, 'clock'> {
  readonly desk: TrustDesk
}

export async function runClusterProgram(
  options: SessionOptions,
  { desk, ...surroundings }: ClusterSurroundings,
): Promise<ExitCode> {
  const passphraseFile = options.input.passphraseFile ?? desk.passphraseFile
  const family = {
    name: 'cluster',
    operands: 'DIR …',
    tasks: clusterTasks,
    perform: (task: ClusterTask, input: Readonly<Record<string, unknown>>, surface: Surface) =>
      task.show({ ...desk, passphraseFile }, input, surface),
  }
  return await new FamilyProgram(family, options, { ...surroundings, clock: desk.clock }).run()
}
