// What becomes of a root or shard when nodes leave for good.
import { failsOver } from '../home.ts'
import { holdersOf, shardIn, writerOf } from './replica-set.ts'
import type { Shard } from '../cluster-facts.ts'
import type { Home } from '../home.ts'
import type { ReplicaSet } from './replica-set.ts'

export interface Departure {
  readonly nodes: readonly string[]
  /** Their per-node roots. */
  readonly ownRoots: readonly string[]
  nameOf(member: number): string | undefined
  home(key: string): Home | undefined
  readonly shards: readonly Shard[]
}

/**
 * `unaffected`: they hold none of it · `copied`: a remaining node is in sync, so they can leave its set ·
 * `ends`: it belongs to one of them, and its records stay where they are · `needs-them`: they must not leave yet.
 */
export type UnitFate = 'unaffected' | 'copied' | 'ends' | 'needs-them'

export function fateOf(departure: Departure, key: string, set: ReplicaSet): UnitFate {
  const { nodes, ownRoots } = departure
  const isLeaving = (node: string | undefined): boolean => node !== undefined && nodes.includes(node)
  if (![...holdersOf(set), set.split?.former, set.split?.substitute].some(isLeaving)) return 'unaffected'
  const shard = departure.shards[shardIn(key) ?? -1]
  const home = departure.home(key)
  const isCopied = set.inSync.some((node) => !isLeaving(node))
  const runsThere = isLeaving(departure.nameOf(shard === undefined ? (home?.member ?? 0) : writerOf(shard)))
  // A drain has moved every root that can move.
  if (runsThere) return home !== undefined && (isCopied || !failsOver(home)) ? 'ends' : 'needs-them'
  if (isCopied) return 'copied'
  return ownRoots.includes(key) && holdersOf(set).every(isLeaving) ? 'ends' : 'needs-them'
}

/** The set without these nodes. */
export function setWithout(set: ReplicaSet, nodes: readonly string[]): ReplicaSet {
  const stays = (node: string): boolean => !nodes.includes(node)
  const { inSync, unverified, lost, split } = set
  return {
    ...set,
    inSync: inSync.filter(stays),
    unverified: unverified.filter(stays),
    lost: lost.filter(stays),
    split: split !== undefined && stays(split.former) && stays(split.substitute) ? split : undefined,
  }
}
