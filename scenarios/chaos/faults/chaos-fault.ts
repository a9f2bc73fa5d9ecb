// The interface of a chaos fault: its targets, duration and host requirements.
import { Namespaces } from '../hosts/namespaces.ts'
import type { ChaosCluster } from '../members/chaos-cluster.ts'
import type { Capability } from '../hosts/capabilities.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

/** Faults in one lane never overlap, because reverting one would revert the other. */
export type Lane = 'nodes' | 'network' | 'load'

/** `some` is a random non-empty subset of the nodes. */
export type TargetRole = 'leader' | 'follower' | 'some' | 'all'

export interface Target {
  readonly cluster: ChaosCluster
  /** The first of `victims`. */
  readonly victim: string
  readonly victims: readonly string[]
  readonly random: Random
  readonly lastsMs: number
}

/** Reverts a fault. */
export type Undo = () => Promise<unknown>

export interface ChaosFault {
  /** The name used in plans, such as `kill`. */
  readonly name: string
  readonly tells: string
  readonly lane: Lane
  readonly aims: readonly TargetRole[]
  readonly lastsMs: readonly [min: number, max: number]
  readonly needs: readonly Capability[]
  /** Whether it needs nodes on PostgreSQL, or nodes with disks. Default: either. */
  readonly store?: 'required' | 'excluded'
  /** Minimum cluster size and worker threads per node. */
  readonly nodesMin?: number
  readonly threadsMin?: number
  /** It occurs only in a plan that names it. */
  readonly isOptIn?: boolean
  begin(target: Target): Promise<Undo>
}

export const nothingToUndo: Undo = () => Promise.resolve()

/** The namespace network, for faults that require `namespaces`. */
export function netOf({ testbed }: ChaosCluster): Namespaces {
  if (testbed instanceof Namespaces) return testbed
  throw new Error('this fault requires network namespaces')
}

/** @param on a `TargetRole` or the name of a node */
export function victimsOf(
  on: string,
  { names, leader: elected }: { readonly names: readonly string[]; readonly leader: string | undefined },
  random: Random,
): string[] {
  const leader = elected ?? names[0] ?? ''
  if (on === 'all') return [...names]
  if (on === 'some') {
    const subset = 1 + random.integer(2 ** names.length - 1)
    return names.filter((_, index) => (subset & (1 << index)) !== 0)
  }
  if (on === 'leader') return [leader]
  return [on === 'follower' ? (names.findLast((name) => name !== leader) ?? leader) : on]
}
