// The roots that have records but no owner to copy them, and the node that must fetch their next copy.
import { textHash } from '../../placement/text-hash.ts'
import { isMirrored } from '../home.ts'
import { isOpen, isTrusted } from '../member.ts'
import { openMembersOf } from './held-placement.ts'
import { openJournals } from './redundancy.ts'
import { holdersOf, inSyncMembers, missingHolders, shardIn } from './replica-set.ts'
import type { ClusterFacts } from '../cluster-facts.ts'
import type { Home } from '../home.ts'
import type { Member } from '../member.ts'

/**
 * With the version of its replica set, this epoch identifies a time in which nobody writes to a root.
 * @returns 0 for a root without a home, the epoch of a mirrored one that no node can run, and otherwise undefined
 */
export function stoppedEpochOf(key: string, home: Home | undefined): number | undefined {
  if (home === undefined) return shardIn(key) === undefined ? 0 : undefined
  return home.member === 0 && isMirrored(home) ? home.epoch : undefined
}

/** Leaves out the roots that only untrusted nodes hold, because no other node takes records from those. */
export function* stoppedRootsOf(facts: ClusterFacts): Generator<string> {
  const unassigned = Iterator.from(facts.homesOf(0)).filter(isMirrored)
  for (const keys of [facts.stoppedRoots(), unassigned.map(({ top }) => top)])
    for (const key of keys)
      if (holdersOf(facts.replicas(key)).some((node) => facts.journalOf(node)?.isTrusted === true)) yield key
}

export interface NextCopy {
  readonly holder: Member
  /** The replicas that the new copy replaces. */
  readonly remove: readonly string[]
}

/**
 * A stopped root belongs on its first open replica and on as many more nodes as that replica has mirrors. During a hold,
 * a node that is expected back still counts.
 * @returns undefined if the root has its copies, or if its records cannot be read now
 */
export function nextCopyOf(facts: ClusterFacts, key: string): NextCopy | undefined {
  if (stoppedEpochOf(key, facts.home(key)) === undefined) return undefined
  const set = facts.replicas(key)
  const live = inSyncMembers(facts, set)
  if (holdersOf(set).length === 0 || missingHolders(facts, set).length > 0) return undefined
  if (live.length > 0 && !live.some(isTrusted)) return undefined
  if (facts.wasUnmirrored(key)) return copyForDrain(facts, key, live)
  const open = live.filter(isOpen)
  const lasting = set.inSync.filter(
    (node) =>
      open.some(({ name }) => name === node) ||
      (live.length > 0 && facts.heldPlacement?.nodes.some(({ name }) => name === node) === true),
  )
  const [first] = open
  if (lasting.length > (first?.mirrors.length ?? 1)) return undefined
  const holder = first === undefined ? firstHolderOf(facts, key) : nextMirrorOf(facts, first, set.inSync)
  if (holder === undefined) return undefined
  const isComplete = first !== undefined && lasting.length >= first.mirrors.length
  return { holder, remove: isComplete ? set.inSync.filter((node) => !lasting.includes(node)) : [] }
}

/** A root that has opted out of replication is copied only for an operator's drain, which also moves it while it runs. */
function copyForDrain(facts: ClusterFacts, key: string, live: readonly Member[]): NextCopy | undefined {
  if (live.some(({ peer }) => facts.keptDrainOf(peer) === undefined)) return undefined
  const holder = firstHolderOf(facts, key)
  return holder && { holder, remove: [] }
}

function nextMirrorOf(
  facts: ClusterFacts,
  { mirrors }: Member,
  inSync: readonly string[],
): Member | undefined {
  const names = mirrors.flatMap((number) => facts.member(number)?.name ?? [])
  return openMembersOf(facts, names).find(({ name }) => !inSync.includes(name))
}

/** Prefers a node that has a part of the records. The hash spreads the roots of a drained node over the others. */
function firstHolderOf(facts: ClusterFacts, key: string): Member | undefined {
  const [partial] = openMembersOf(facts, facts.replicas(key).unverified)
  const open = openJournals(facts)
  return partial ?? open[Math.abs(textHash(key)) % open.length]
}
