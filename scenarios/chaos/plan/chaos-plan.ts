// A serializable description of a chaos run: cluster size, duration and faults.
import type { TargetRole } from '../faults/chaos-fault.ts'

export interface ChaosPlan {
  readonly name: string
  /** 1 to 9. */
  readonly nodes: number
  /** Worker threads per node; 0 uses only the main thread. */
  readonly threads: number
  /** Roots per node. Every node sends to every root. */
  readonly rootsEach: number
  /** Message interval per node and root. */
  readonly driveEveryMs: number
  /** How long to keep injecting faults. */
  readonly lastsMs: number
  /** Fault names; empty for all available faults. */
  readonly faults: readonly string[]
  /** Range of the random pause between faults. */
  readonly restMs: readonly [min: number, max: number]
  /** The fraction of faults that overlap the previous one. */
  readonly overlap: number
  /** Recovery timeout after the last fault. */
  readonly healMs: number
  /** Generated from the seed if omitted. */
  readonly steps?: readonly ChaosStep[]
}

/** A scheduled fault. */
export interface ChaosStep {
  /** Relative to the start of fault injection. */
  readonly atMs: number
  readonly fault: string
  readonly on: TargetRole | (string & {})
  readonly lastsMs: number
}

/** Faults of one run. */
export const stepsMax = 10_000
/** Nodes of one chaos run. */
export const chaosNodesMax = 9
/** Maximum duration of fault injection, in milliseconds. */
export const chaosMsMax = 24 * 3_600_000

/** Also supplies the defaults for plan files. */
export const defaultPlan: ChaosPlan = {
  name: 'default',
  nodes: 3,
  threads: 1,
  rootsEach: 2,
  driveEveryMs: 80,
  lastsMs: 4 * 60_000,
  faults: [],
  restMs: [500, 3_000],
  overlap: 0.2,
  healMs: 20_000,
}

export const builtInPlans: readonly ChaosPlan[] = [
  {
    name: 'smoke',
    nodes: 3,
    threads: 0,
    rootsEach: 1,
    driveEveryMs: 40,
    lastsMs: 35_000,
    faults: ['kill', 'pause', 'isolate', 'mute', 'reset', 'bridge', 'stop', 'half-open', 'loss'],
    restMs: [200, 1_000],
    overlap: 0,
    healMs: 30_000,
  },
  {
    ...defaultPlan,
    name: 'restarts',
    threads: 0,
    lastsMs: 30_000,
    faults: ['kill-all', 'kill-many', 'stop-many'],
    overlap: 0,
    healMs: 60_000,
  },
  {
    ...defaultPlan,
    name: 'outages',
    threads: 0,
    lastsMs: 120_000,
    healMs: 60_000,
    steps: ['disk-stays-full', 'unreachable-joiner', 'mixed-versions'].map((fault, index) => ({
      atMs: 2_000 + index * 45_000,
      fault,
      on: index === 0 ? 'leader' : 'follower',
      lastsMs: 30_000,
    })),
  },
  {
    ...defaultPlan,
    name: 'rollback',
    threads: 0,
    rootsEach: 1,
    lastsMs: 1_000,
    healMs: 60_000,
    steps: [{ atMs: 1_000, fault: 'database-rollback', on: 'all', lastsMs: 2_000 }],
  },
  defaultPlan,
  {
    ...defaultPlan,
    name: 'sick',
    threads: 0,
    lastsMs: 360_000,
    healMs: 60_000,
    // The two faults that drain a node are further apart than its probation.
    steps: [
      'disk-stays-slow',
      'saturate',
      'kill',
      'host-lost',
      'deafen',
      'database-cut',
      'database-slow',
      'pauses',
    ].map((fault, index) => ({
      atMs: 2_000 + index * 45_000,
      fault,
      on: { 'database-slow': 'all', pauses: 'leader' }[fault] ?? 'follower',
      lastsMs: 30_000,
    })),
  },
  {
    name: 'long',
    nodes: 5,
    threads: 1,
    rootsEach: 1,
    driveEveryMs: 150,
    lastsMs: 30 * 60_000,
    faults: [],
    restMs: [500, 4_000],
    overlap: 0.3,
    healMs: 30_000,
  },
]
