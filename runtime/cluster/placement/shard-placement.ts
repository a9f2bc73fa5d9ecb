// Decides who owns each shard now, given where its records are, and where it should go for balance.
import { allocateByRelease, raiseNeeds, unmetNeeds } from './release-allocation.ts'
import { shardKey, writerOf } from '../state/replicas/replica-set.ts'
import { isTrusted } from '../state/member.ts'
import { heldNodesOf } from '../state/replicas/held-placement.ts'
import type { HeldPlacement } from '../state/replicas/held-placement.ts'
import type { ReplicaFacts } from '../state/replicas/replica-set.ts'
import type { Release } from './release-allocation.ts'
import type { Shard } from '../state/cluster-facts.ts'

export interface ShardPlacementFacts {
  /** Members that should get an equal share. */
  readonly eligible: readonly number[]
  readonly replicas: ReplicaFacts
  readonly heldPlacement?: HeldPlacement | undefined
  isLiving(member: number): boolean
  /** Whether a handoff keeps its recipient, which may already hold the mailboxes of the shard's entities. */
  readonly keepsRecipients?: boolean
  /** Whether a shard gets a `writerEpoch` when its writer changes. */
  readonly recordsWriters?: boolean
  /** Empty for all members before cluster version 3. */
  releaseOf(member: number): Release
}

/**
 * While an in-sync replica is alive, only such a replica owns the shard; it copies the records to the target while it
 * serves. Otherwise the target gets the shard for its volatile entities, and activates no durable ones.
 * @param shards one group
 * @returns all of them; unchanged ones keep their identity
 */
export function placeShards(shards: readonly Shard[], facts: ShardPlacementFacts): Shard[] {
  const { eligible, isLiving, releaseOf } = facts
  const candidates = shards.map((shard) => rankReplicas(shard, facts))
  const preferred = shards.map(({ owner, target = owner }, index) =>
    eligible.includes(target) ? target : (candidates[index]?.[0] ?? 0),
  )
  const releases = new Map(eligible.map((member) => [member, releaseOf(member)]))
  const targets = allocateAroundPins(shards, preferred, releases)
  return shards.map((before, index) => {
    const inSync = candidates[index] ?? []
    const wanted = heldTarget(before, inSync, facts) ?? targets[index] ?? 0
    const best = inSync.includes(wanted) ? wanted : (inSync[0] ?? wanted)
    const writer = writerOf(before)
    // A handoff to other versions can be reversed, so that a failed canary gets no further shard.
    const isReversed =
      best === writer && before.from !== 0 && releaseOf(writer).join() !== releaseOf(before.owner).join()
    const owner = !isReversed && mustComplete(before, inSync, facts) ? before.owner : best
    const from = writer !== owner && isLiving(writer) ? writer : 0
    const target = wanted === owner || wanted === 0 ? undefined : wanted
    const needs = raiseNeeds(before.needs ?? noNeeds, releaseOf(owner))
    // Only the member that was asked to can downgrade the records.
    const isReturning = before.isReturning === true && isLiving(writer) && wanted !== writer && wanted !== 0
    const pin = wanted === (before.target ?? before.owner) ? before.pin : undefined
    const isPlaced =
      pin === before.pin && owner === before.owner && from === before.from && target === before.target
    if (isPlaced && needs === (before.needs ?? noNeeds) && isReturning === (before.isReturning === true))
      return before
    const epoch = owner === before.owner ? before.epoch : before.epoch + 1
    const isTakenOver = facts.recordsWriters === true && writerOf({ owner, from }) !== writer
    const writerEpoch = isTakenOver ? epoch : before.writerEpoch
    return {
      shard: before.shard,
      owner,
      epoch,
      from,
      ...(writerEpoch !== undefined && { writerEpoch }),
      ...(target === undefined ? {} : { target }),
      ...(needs.length > 0 && { needs }),
      ...(isReturning && { isReturning }),
      ...(pin !== undefined && { pin }),
    }
  })
}

const noNeeds: Release = []

/**
 * While placement is held, a shard waits on a replica for its own node. It does not return to other versions of its
 * types, because a shard changes its version only if it must, or on an operator's request.
 * @returns undefined if the shard is balanced as usual
 */
function heldTarget(shard: Shard, inSync: readonly number[], facts: ShardPlacementFacts): number | undefined {
  const { heldPlacement, replicas, eligible, releaseOf } = facts
  if (heldPlacement === undefined || shard.isReturning === true) return undefined
  const nodes = heldNodesOf(heldPlacement, shard.shard)
  const [own, ...mirrors] = nodes.map((node) => replicas.replicaMember(node)?.number ?? 0)
  if (own === undefined) return undefined
  const isAble = (member: number): boolean =>
    eligible.includes(member) && unmetNeeds(shard, releaseOf(member)) === 0
  const current = shard.target ?? shard.owner
  if (isAble(current) && (current === own || shard.pin !== undefined)) return current
  const standIn = [...inSync, own, ...mirrors, current].find(isAble)
  if (standIn === undefined) return undefined
  return isAble(own) && releaseOf(own).join() === releaseOf(standIn).join() ? own : standIn
}

/**
 * Balances the shards that are not pinned. While some are pinned for a handler, the others stay where they are too,
 * because balancing would send the newer code's shards to the older code, from where they would have to return.
 */
function allocateAroundPins(
  shards: readonly Shard[],
  preferred: readonly number[],
  releases: ReadonlyMap<number, Release>,
): number[] {
  if (shards.every(({ pin }) => pin === undefined)) return allocateByRelease(shards, preferred, releases)
  const mayStay = (shard: Shard): boolean => {
    const release = releases.get(shard.target ?? shard.owner)
    return release !== undefined && unmetNeeds(shard, release) === 0
  }
  const isRollout = shards.some((shard) => shard.pin === 'handler' && mayStay(shard))
  const stays = shards.map((shard) => (isRollout || shard.pin !== undefined) && mayStay(shard))
  const isFree = (_: unknown, index: number): boolean => stays[index] !== true
  const allocated = allocateByRelease(shards.filter(isFree), preferred.filter(isFree), releases)
  return shards.map(({ owner, target = owner }, index) =>
    stays[index] === true ? target : (allocated.shift() ?? 0),
  )
}

function mustComplete(
  { owner, from }: Shard,
  inSync: readonly number[],
  { keepsRecipients, isLiving }: ShardPlacementFacts,
): boolean {
  if (keepsRecipients !== true || from === 0 || !isLiving(from) || !isLiving(owner)) return false
  return inSync.length === 0 || inSync.includes(owner)
}

/** The live in-sync replicas: those with recent enough code first, then eligible ones, then the current owner. */
function rankReplicas(placed: Shard, { eligible, replicas, releaseOf }: ShardPlacementFacts): number[] {
  const { shard, owner, needs } = placed
  const rank = (member: number): number =>
    (needs === undefined ? 0 : 4 * unmetNeeds(placed, releaseOf(member))) +
    (eligible.includes(member) ? 0 : 2) +
    (member === owner ? 0 : 1)
  const ranked: number[] = []
  // Runs for every shard after each change of a replica set, so it avoids intermediate arrays and `sort`.
  for (const node of replicas.replicas(shardKey(shard)).inSync) {
    const member = replicas.replicaMember(node)
    if (member === undefined || member.status === 'joining' || !isTrusted(member)) continue
    const { number } = member
    let place = ranked.length
    for (; place > 0 && rank(ranked[place - 1] ?? 0) > rank(number); place--)
      ranked[place] = ranked[place - 1] ?? 0
    ranked[place] = number
  }
  return ranked
}
