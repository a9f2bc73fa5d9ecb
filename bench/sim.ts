// The `sim` suite: speed of the cluster simulator and the history checker.
import type { Peer } from './workload.ts'
import type { Suite } from './suite.ts'

const oursAlone: readonly Peer[] = ['troupe']

/** docs/reference/benchmarks.md describes the workloads. */
export const sim: Suite = {
  name: 'sim',
  peers: oursAlone,
  programs: [
    {
      name: 'load',
      figures: [
        { name: 'events/rate', unit: '/s', goal: { min: 150_000 } },
        { name: 'speed/ratio', unit: 'ratio', goal: { min: 100 } },
      ],
      // Production code is large: it takes some forty runs until all of it is compiled.
      warmUps: 40,
      load: async () => (await import('./sim/clusters.ts')).load,
    },
    {
      name: 'seeds',
      figures: [{ name: 'seeds/rate', unit: '/s', goal: { min: 100 / 60 } }],
      warmUps: 6,
      load: async () => (await import('./sim/clusters.ts')).seeds,
    },
    {
      name: 'linear',
      figures: [{ name: 'linear/time', unit: 'ms', goal: { max: 200 } }],
      warmUps: 3,
      load: async () => (await import('./sim/linear.ts')).linear,
    },
  ],
}
