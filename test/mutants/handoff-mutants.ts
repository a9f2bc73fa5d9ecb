// Mutants of the hold, of a handoff's outcome, and of the order of a shutdown's stages.
// A repeated key moves a stage to its first position.
import type { Mutant } from './mutant.ts'

const tests = {
  hold: ['test/node/hosting/shard-handoff/hold.test.ts'],
  outcome: ['test/node/cluster/roots/cancelled-handoff.slow.test.ts'],
  stages: ['test/node/cluster/shutdown/stages.test.ts'],
} as const satisfies Record<string, readonly string[]>

export const handoffMutants: readonly Mutant[] = [
  {
    name: 'one reason ends every hold',
    file: 'runtime/cell/hold.ts',
    find: 'reasons?.delete(reason)',
    plant: 'reasons?.clear()',
    tests: tests.hold,
  },
  {
    name: 'a pause holds no entity',
    file: 'node/hosting/shard-handoff/shard-pause.ts',
    find: " hold(cell, 'shard-pause')",
    plant: ' void cell',
    tests: tests.hold,
  },
  {
    name: 'a snapshot hides that a handoff was cancelled',
    file: 'node/hosting/shard-handoff/handoff-outcomes.ts',
    find: 'writerEpoch > epoch && hasSkipped',
    plant: 'hasSkipped',
    tests: tests.outcome,
  },
  {
    name: 'a shard that has left and returned counts as a cancelled handoff',
    file: 'node/hosting/shard-handoff/handoff-outcomes.ts',
    find: 'writerEpoch > epoch && hasSkipped',
    plant: 'false',
    tests: tests.outcome,
  },
  {
    name: 'apps stop before the work ends',
    file: 'node/cluster/shutdown/shutdown.ts',
    find: "      'finish work': () =>",
    plant: "      'stop apps': () => undefined,\n      'finish work': () =>",
    tests: tests.stages,
  },
  {
    name: 'a node leaves before its actors stop',
    file: 'node/cluster/shutdown/shutdown.ts',
    find: "      'stop actors': () =>",
    plant: "      'leave the cluster': () => undefined,\n      'stop actors': () =>",
    tests: tests.stages,
  },
  {
    name: 'actors stop before their names are kept',
    file: 'node/cluster/shutdown/shutdown.ts',
    find: "      'keep the names of roots': () =>",
    plant: "      'stop actors': () => undefined,\n      'keep the names of roots': () =>",
    tests: tests.stages,
  },
  {
    name: 'a service does not wait for its clients to move',
    file: 'node/cluster/shutdown/shutdown.ts',
    find: 'if (left !== undefined) await left',
    plant: 'void left',
    tests: tests.stages,
  },
]
