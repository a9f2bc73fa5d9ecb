// The `cluster` suite: messaging, consensus and failover between mutually authenticated processes.
import { netnsUnavailable } from './cluster/netns.ts'
import type { Peer } from './workload.ts'
import type { Program, Suite } from './suite.ts'

/** For workloads without a baseline. */
const troupeOnly: readonly Peer[] = ['troupe']
const oursAndTls: readonly Peer[] = ['troupe', 'tls']
/** For workloads whose repetitions have many rounds or start many nodes. */
const longRunsMax = 3
/** Each failover repetition has ten rounds. */
const lossRunsMax = 2

/** docs/reference/benchmarks.md describes the workloads. */
export const cluster: Suite = {
  name: 'cluster',
  peers: ['troupe', 'limit', 'tls'],
  programs: [...tells(), ...requests(), ...consensus(), ...failovers(), ...scale()],
}

function tells(): Program[] {
  const goals = { '100': { min: 1_200_000 }, '1k': { min: 300_000 } }
  const small = (['100', '1k'] as const).map((payload): Program => ({
    name: `tell-${payload}`,
    figures: [{ name: `tell-${payload}/msg`, unit: '/s', goal: goals[payload] }],
    warmUps: 2,
    load: async () => (await import('./cluster/tell.ts')).tell(payload),
  }))
  const large: Program = {
    name: 'tell-64k',
    figures: [{ name: 'tell-64k/MB', unit: 'MB/s', goal: { min: 700 } }],
    warmUps: 2,
    load: async () => (await import('./cluster/tell.ts')).tell('64k'),
  }
  return [...small, large]
}

function requests(): Program[] {
  return [
    {
      name: 'ask1',
      figures: [
        { name: 'ask1/p50', unit: 'µs', goal: { max: 200 } },
        { name: 'ask1/p99', unit: 'µs', goal: { max: 500 } },
      ],
      warmUps: 2,
      load: async () => (await import('./cluster/ask.ts')).ask1,
    },
    {
      name: 'ask64',
      figures: [{ name: 'ask64/ask', unit: '/s', goal: { min: 200_000 } }],
      warmUps: 2,
      load: async () => (await import('./cluster/ask.ts')).ask64,
    },
    {
      name: 'bulk',
      figures: [{ name: 'bulk/heartbeat-p50', unit: 'ms', goal: { max: 30 } }],
      warmUps: 0,
      load: async () => (await import('./cluster/bulk.ts')).bulk,
      peers: troupeOnly,
      runsMax: longRunsMax,
      missing: netnsUnavailable,
    },
    {
      name: 'handshake',
      figures: [{ name: 'handshake/rate', unit: '/s', goal: { min: 180 } }],
      warmUps: 1,
      load: async () => (await import('./cluster/handshake.ts')).handshake,
      peers: oursAndTls,
    },
  ]
}

function consensus(): Program[] {
  return [
    {
      name: 'commit',
      figures: [
        { name: 'commit/rate', unit: '/s', goal: { min: 5_000 } },
        { name: 'commit/p50', unit: 'ms', goal: { max: 5 } },
      ],
      warmUps: 1,
      load: async () => (await import('./cluster/consensus.ts')).commit,
      peers: troupeOnly,
    },
    {
      name: 'claim',
      figures: [{ name: 'claim/rate', unit: '/s', goal: {} }],
      warmUps: 1,
      load: async () => (await import('./cluster/consensus.ts')).claim,
      peers: troupeOnly,
    },
  ]
}

function failovers(): Program[] {
  const goals = { kill: [1_500, 2_500], stop: [3_000, 4_000], cut: [3_000, 4_000] } as const
  return (['kill', 'stop', 'cut'] as const).map((how): Program => ({
    name: how,
    figures: [
      { name: `${how}/removed-p95`, unit: 'ms', goal: { max: goals[how][0] } },
      { name: `${how}/serving-p95`, unit: 'ms', goal: { max: goals[how][1] } },
    ],
    warmUps: 0,
    load: async () => (await import('./cluster/failover.ts'))[how],
    peers: troupeOnly,
    runsMax: lossRunsMax,
    missing: how === 'cut' ? netnsUnavailable : undefined,
  }))
}

function scale(): Program[] {
  return [
    {
      name: 'fan-out',
      figures: [
        { name: 'fan-out/msg', unit: '/s', goal: {} },
        { name: 'peer/memory', unit: 'B', goal: {} },
      ],
      warmUps: 1,
      load: async () => (await import('./cluster/fan-out.ts')).fanOut,
      peers: troupeOnly,
      runsMax: longRunsMax,
    },
    {
      name: 'hundred',
      figures: [
        { name: 'hundred/time', unit: 'ms', goal: { max: 10_000 } },
        { name: 'hundred/rss', unit: 'B', goal: { max: 2 ** 30 } },
      ],
      warmUps: 0,
      load: async () => (await import('./cluster/startup.ts')).hundred,
      peers: troupeOnly,
      runsMax: longRunsMax,
    },
    {
      name: 'start',
      figures: [
        { name: 'start/ready', unit: 'ms', goal: { max: 600 } },
        { name: 'start/rss', unit: 'B', goal: { max: 160 * 2 ** 20 } },
      ],
      warmUps: 1,
      load: async () => (await import('./cluster/startup.ts')).start,
    },
  ]
}
