// The replicated cluster state: a deterministic state machine over commands.
import { endLease, setSetting, takeLease } from '../commands/coordination-handlers.ts'
import { pinShards, placeEntityType, shed, shiftShards } from '../commands/shard-handlers.ts'
import { shardOf } from '../placement/shard-of.ts'
import { claimHomes, rehomeHomes, releaseHomes, settleHomes } from '../commands/home-handlers.ts'
import { StateTables } from './state-tables.ts'
import { assignWaitingRoots } from '../commands/member-end.ts'
import {
  finalize,
  join,
  leave,
  mirror,
  unrevoke,
  remove,
  revoke,
  update,
} from '../commands/member-handlers.ts'
import { drain, expectBack, releaseHold, stopping, up } from '../commands/status-handlers.ts'
import {
  acceptLoss,
  registerJournal,
  setBaselines,
  updateReplicas,
  markBehind,
} from '../commands/replica-handlers.ts'
import { keepDrain, retire, undrain } from '../commands/retirement-handlers.ts'
import type { KeptDrain } from './kept-drain.ts'
import type { HeldPlacement } from './replicas/held-placement.ts'
import type { NodeJournal, ReplicaSet } from './replicas/replica-set.ts'
import type { CommandResult } from '../commands/result.ts'
import type { ClusterChange } from './change.ts'
import type { ClusterFacts, Lease, Shard } from './cluster-facts.ts'
import type { Command } from '../commands/command.ts'
import type { ShardGroups } from '../placement/shard-of.ts'
import type { Ended } from './decision.ts'
import type { Home } from './home.ts'
import type { Member } from './member.ts'

export interface Applied {
  readonly answer: CommandResult
  /** In the order in which they happened. */
  readonly changes: readonly ClusterChange[]
}

export class ClusterState implements ClusterFacts {
  readonly #tables: StateTables

  constructor(tables: StateTables = new StateTables()) {
    this.#tables = tables
  }

  /** For snapshots; do not modify. */
  get ledger(): StateTables {
    return this.#tables
  }

  /** Applies a command that decoding has validated. */
  apply(command: Command): Applied {
    const answer = perform(this.#tables, command)
    return { answer, changes: this.#tables.takeChanges() }
  }

  get view(): number {
    return this.#tables.members.view
  }

  get formatLevel(): number {
    return this.#tables.formatLevel
  }

  get lastEpoch(): number {
    return this.#tables.homes.lastEpoch
  }

  get lastMember(): number {
    return this.#tables.members.lastNumber
  }

  get memberCount(): number {
    return this.#tables.members.count
  }

  get homeCount(): number {
    return this.#tables.homes.count
  }

  get heldPlacement(): HeldPlacement | undefined {
    return this.#tables.heldPlacement
  }

  isExpectedBack(member: number): boolean {
    return this.#tables.expectedBack.has(member)
  }

  keptDrainOf(peer: string): KeptDrain | undefined {
    return this.#tables.keptDrainOf(peer)
  }

  keptDrains(): Iterable<KeptDrain> {
    return this.#tables.keptDrains.values()
  }

  stoppedRoots(): Iterable<string> {
    return this.#tables.replicas.stopped.values()
  }

  wasUnmirrored(rootPath: string): boolean {
    return this.#tables.replicas.unmirrored.has(rootPath)
  }

  baselineOf(shard: number, node: string, other: string): number | undefined {
    return this.#tables.baselines.positionOf(shard, node, other)
  }

  newestBaselineOf(shard: number, node: string): number | undefined {
    return this.#tables.baselines.newestPositionOf(shard, node)
  }

  member(number: number): Member | undefined {
    return this.#tables.members.get(number)
  }

  memberByPeer(peer: string): Member | undefined {
    return this.#tables.members.byPeer(peer)
  }

  memberByName(name: string): Member | undefined {
    return this.#tables.members.byName(name)
  }

  memberByUid(uid: string): Member | undefined {
    return this.#tables.members.byUid(uid)
  }

  members(): IterableIterator<Member> {
    return this.#tables.members.all()
  }

  home(rootPath: string): Home | undefined {
    return this.#tables.homes.get(rootPath)
  }

  under(path: string): Home | undefined {
    return this.#tables.homes.under(path)
  }

  kinOf(path: string): Home[] {
    return this.#tables.homes.colocatedWith(path)
  }

  homes(): IterableIterator<Home> {
    return this.#tables.homes.all()
  }

  homesOf(member: number): IterableIterator<Home> {
    return this.#tables.homes.of(member)
  }

  homeCountOf(member: number): number {
    return this.#tables.homes.countOf(member)
  }

  setting(key: string): string | undefined {
    return this.#tables.settings.get(key)
  }

  settings(): IterableIterator<readonly [key: string, value: string]> {
    return this.#tables.settings.entries()
  }

  lease(name: string): Lease | undefined {
    return this.#tables.leases.get(name)
  }

  leases(): IterableIterator<Lease> {
    return this.#tables.leases.values()
  }

  shards(): readonly Shard[] {
    return this.#tables.shards.all()
  }

  get shardGroups(): ShardGroups {
    return this.#tables.shards.groups
  }

  shardOf(path: string): Shard | undefined {
    return this.shards()[shardOf(path, this.shardGroups)]
  }

  replicas(key: string): ReplicaSet {
    return this.#tables.replicas.replicas(key)
  }

  replicaSets(): Iterable<readonly [key: string, set: ReplicaSet]> {
    return this.#tables.replicas.replicaSets()
  }

  journalOf(node: string): NodeJournal | undefined {
    return this.#tables.replicas.journalOf(node)
  }

  replicaMember(node: string): Member | undefined {
    return this.#tables.replicas.replicaMember(node)
  }

  isRevoked(peer: string): boolean {
    return this.#tables.revoked.has(peer)
  }

  revoked(): IterableIterator<string> {
    return this.#tables.revoked.values()
  }

  ended(): readonly Ended[] {
    return this.#tables.ended
  }
}

function perform(tables: StateTables, command: Command): CommandResult {
  switch (command.type) {
    case 'join':
      return join(tables, command)
    case 'pin':
      return pinShards(tables, command)
    case 'finalize':
      return finalize(tables, command)
    case 'update':
      return update(tables, command)
    case 'up':
      return up(tables, command)
    case 'drain':
      return drain(tables, command)
    case 'mirror':
      return mirror(tables, command)
    case 'leave':
      return leave(tables, command)
    case 'remove':
      return remove(tables, command)
    case 'revoke':
      return revoke(tables, command)
    case 'pardon':
      return unrevoke(tables, command)
    case 'claim':
      return claimHomes(tables, command)
    case 'release': {
      const answer = releaseHomes(tables, command)
      // Roots that waited only because of the released colocated roots can be assigned now.
      if (command.member === 0) assignWaitingRoots(tables)
      return answer
    }
    case 'rehome':
      return rehomeHomes(tables, command)
    case 'settle':
      return settleHomes(tables, command)
    case 'shed':
      return shed(tables, command)
    case 'place-type':
      return placeEntityType(tables, command)
    case 'shift':
      return shiftShards(tables, command)
    case 'lease':
      return takeLease(tables, command)
    case 'unlease':
      return endLease(tables, command)
    case 'journal':
      return registerJournal(tables, command)
    case 'replicas':
      return updateReplicas(tables, command)
    case 'behind':
      return markBehind(tables, command)
    case 'baselines':
      return setBaselines(tables, command)
    case 'expect-back':
      return expectBack(tables, command)
    case 'stopping':
      return stopping(tables, command)
    case 'end-hold':
      return releaseHold(tables, command)
    case 'accept-loss':
      return acceptLoss(tables, command)
    case 'keep-drain':
      return keepDrain(tables, command)
    case 'undrain':
      return undrain(tables, command)
    case 'retire':
      return retire(tables, command)
    case 'set':
      return setSetting(tables, command)
  }
}
