// Maps an actor to its unit of replication, a root or a shard, and derives the unit's owner and epochs.
import { Fault } from '../../../runtime/faults/fault.ts'
import { isMirrored } from '../../../runtime/cluster/state/home.ts'
import { shardIn, shardKey, writerOf } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { threadEpochs } from '../../hosting/directory/cluster-directory.ts'
import { heldNodesOf, openMembersOf } from '../../../runtime/cluster/state/replicas/held-placement.ts'
import { prefixesOf } from '../../../runtime/contracts/path.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'

export interface Unit {
  /** The key of its replica set. */
  readonly key: string
  /** The member that may write, or 0. */
  readonly member: number
  /** The epoch of the home or shard. */
  readonly epoch: number
  /** The range of record epochs under this ownership. */
  readonly firstEpoch: number
  readonly lastEpoch: number
  readonly isMirrored: boolean
  /** The member that needs a copy in order to take over. */
  readonly target?: number | undefined
  /** The member to which a handoff is under way. It must stay in sync even if the target has changed since. */
  readonly recipient?: number | undefined
}

export interface OwnershipDeps {
  facts(): ClusterFacts
  /** This node's number; 0 while it is no member. */
  member(): number
  /** Whether the path belongs to a registered entity type. */
  isEntity(path: string): boolean
}

export class Ownership {
  readonly #deps: OwnershipDeps

  constructor(deps: OwnershipDeps) {
    this.#deps = deps
  }

  /** Descendants belong to the unit of their root or entity. */
  keyOf(id: string): string | undefined {
    const home = this.#deps.facts().under(id)
    if (home !== undefined) return home.top
    const end = id.indexOf('/', id.indexOf('/') + 1)
    const entity = end < 0 ? id : id.slice(0, end)
    return this.#deps.isEntity(entity) ? shardKey(shardOf(entity, this.#deps.facts().shardGroups)) : undefined
  }

  /** Whether an actor at or below a stopped root is a part of it, and not of a running root or an entity further down. */
  isPartOfStopped(id: string, rootPath: string): boolean {
    const key = this.keyOf(id) ?? rootPath
    return key === rootPath || key === this.keyOf(prefixesOf(rootPath).at(-1) ?? '')
  }

  /** The actor's unit, if the member owns it. */
  ofActor(id: string, member?: number): Unit | undefined {
    const key = this.keyOf(id)
    return key === undefined ? undefined : this.ofKey(key, member)
  }

  ofKey(key: string, member: number = this.#deps.member()): Unit | undefined {
    const unit = unitAt(this.#deps.facts(), key)
    return member !== 0 && unit?.member === member ? unit : undefined
  }

  /** Keys of the shards that this node owns. */
  shardKeys(): string[] {
    const member = this.#deps.member()
    const own = this.#deps
      .facts()
      .shards()
      .filter((shard) => member !== 0 && writerOf(shard) === member)
    return own.map(({ shard }) => shardKey(shard))
  }

  /** Keys of all units that this node owns. */
  keys(): string[] {
    const member = this.#deps.member()
    const homes = member === 0 ? [] : [...this.#deps.facts().homesOf(member)]
    return [...homes.map(({ top }) => top), ...this.shardKeys()]
  }
}

export function unitAt(facts: ClusterFacts, key: string): Unit | undefined {
  const home = facts.home(key)
  if (home !== undefined)
    return {
      key,
      member: home.member,
      epoch: home.epoch,
      isMirrored: isMirrored(home),
      ...rangeOf(home.epoch),
    }
  const shard = facts.shards()[shardIn(key) ?? -1]
  if (shard === undefined) return undefined
  const { epoch, from, owner, target = owner } = shard
  // During a handoff, the shard's epoch already belongs to the next owner.
  return {
    key,
    member: writerOf(shard),
    epoch,
    isMirrored: true,
    target,
    recipient: from === 0 ? undefined : owner,
    ...rangeOf(from === 0 ? epoch : epoch - 1),
  }
}

/** The members that should have a whole copy of a unit: its owner's mirrors, unless placement is held. */
export function wantedCopiesOf(facts: ClusterFacts, unit: Unit): readonly number[] {
  const held = heldNodesOf(facts.heldPlacement, shardIn(unit.key))
  if (held.length > 0) return openMembersOf(facts, held).map(({ number }) => number)
  return unit.isMirrored ? (facts.member(unit.member)?.mirrors ?? []) : []
}

/** The first record epoch of the ownership that has this epoch. */
export function firstEpochOf(epoch: number): number {
  return epoch * threadEpochs
}

function rangeOf(epoch: number): Pick<Unit, 'firstEpoch' | 'lastEpoch'> {
  return { firstEpoch: firstEpochOf(epoch), lastEpoch: (epoch + 1) * threadEpochs - 1 }
}

export function notOwnerFault(id: string): Fault {
  return new Fault('journal-fenced', `Cannot copy the records of "${id}": this node no longer owns it`, {
    hint: 'Let this actor stop: it continues at its new home.',
    outcome: 'unknown',
    details: { id },
  })
}
