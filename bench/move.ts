// The `move` suite: migration between processes with real keys and disks, and its effect on callers.
import type { Peer } from './workload.ts'
import type { Program, Suite } from './suite.ts'

/** There is no baseline for live migration. */
const troupeOnly: readonly Peer[] = ['troupe']
const sizes = { '1k': [5, 15], '64k': [6, 20], '1m': [15, 50], '16m': [80, 250] } as const
/** For workloads with many moves per repetition. */
const longRunsMax = 3

/** docs/reference/benchmarks.md describes the workloads. */
export const move: Suite = {
  name: 'move',
  peers: troupeOnly,
  programs: [...pauses(), ...bulkMoves(), ...failovers()],
}

function pauses(): Program[] {
  return (Object.keys(sizes) as (keyof typeof sizes)[]).map((size): Program => ({
    name: `pause-${size}`,
    figures: [
      { name: `pause-${size}/p50`, unit: 'ms', goal: { max: sizes[size][0] } },
      { name: `pause-${size}/p99`, unit: 'ms', goal: { max: sizes[size][1] } },
    ],
    warmUps: 1,
    load: async () => (await import('./move/pause.ts')).pause(size),
    runsMax: longRunsMax,
  }))
}

function bulkMoves(): Program[] {
  return [
    {
      name: 'moves',
      figures: [{ name: 'moves/move', unit: '/s', goal: { min: 2_000 } }],
      warmUps: 1,
      load: async () => (await import('./move/moves.ts')).moves,
    },
    {
      name: 'drain',
      figures: [{ name: 'drain/throughput', unit: 'ratio', goal: { min: 0.7 } }],
      warmUps: 0,
      load: async () => (await import('./move/drain.ts')).drain,
      runsMax: longRunsMax,
    },
  ]
}

function failovers(): Program[] {
  return [
    {
      name: 'mirrored',
      figures: [
        { name: 'mirrored/p50', unit: 'ms', goal: {} },
        { name: 'mirrored/ratio', unit: 'ratio', goal: { max: 2.5 } },
      ],
      warmUps: 1,
      load: async () => (await import('./move/mirrored.ts')).mirrored,
    },
    {
      name: 'rehome',
      figures: [{ name: 'rehome/p95', unit: 'ms', goal: { max: 5_000 } }],
      warmUps: 0,
      load: async () => (await import('./move/rehome.ts')).rehome,
      runsMax: longRunsMax,
    },
  ]
}
