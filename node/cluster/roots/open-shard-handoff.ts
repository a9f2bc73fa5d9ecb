// Connects the shard handoff to the node's threads, its journal and the council.
import { shardKey } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { sickMemberOf } from '../../../runtime/cluster/state/sick-member.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { downgradeShards } from '../../hosting/shard-handoff/shard-downgrade.ts'
import { handoffRetryMs } from '../../hosting/shard-handoff/timings.ts'
import { ShardHandoff } from '../../hosting/shard-handoff/shard-handoff.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Mirrors } from '../mirrors/mirrors.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { ClusterResolver } from './cluster-resolver.ts'
import type { ShardDowngradeDeps } from '../../hosting/shard-handoff/shard-downgrade.ts'
import type { MailTransfer } from '../../hosting/shard-handoff/mail-transfer.ts'
import type { ShardPauses } from '../../hosting/shard-handoff/shard-handoff.ts'

export interface HandoffContext {
  readonly facts: ClusterFacts
  readonly member: number
  readonly councilClient: CouncilClient
  readonly mirrors: Mirrors | undefined
  warn(message: string): void
}

export function openShardHandoff(
  cluster: HandoffContext,
  resolver: ClusterResolver,
  mail: MailTransfer,
  { clock, coordinator, runtime, definitions }: ClusterDeps,
): ShardHandoff {
  const { directory } = coordinator
  const shared = {
    facts: () => cluster.facts,
    member: () => cluster.member,
    propose: (command: Command) => {
      if (command.type === 'shed')
        cluster.mirrors?.handOver(command.shards.map(({ shard }) => shardKey(shard)))
      return cluster.councilClient.proposals.propose(command)
    },
  }
  const downgrades: ShardDowngradeDeps = {
    ...shared,
    host: runtime.host,
    definitionOf: (type) => definitions.find(type),
    definitions: () => definitions.list().map(({ definition }) => definition),
    warn: (message) => cluster.warn(message),
  }
  const pauses: ShardPauses = {
    async findBusy(requests, stopLeftMs) {
      const groups = cluster.facts.shardGroups
      return (await coordinator.callAll('find-busy-shards', { requests, groups, stopLeftMs })).flat()
    },
    findHung: async (requests) =>
      (await coordinator.callAll('find-hung-shards', { requests, groups: cluster.facts.shardGroups })).flat(),
    pause: async (requests) =>
      (await coordinator.callAll('pause-shards', { requests, groups: cluster.facts.shardGroups })).flat(),
    finish: (released) => coordinator.callAll('finish-pause', released),
    reopened: () => resolver.changed(),
  }
  return new ShardHandoff({
    ...shared,
    clock,
    pauses,
    isSick: () => sickMemberOf(cluster.facts) === cluster.member,
    entities: () => [...directory.homes.entries()].flatMap(({ isEntity, top }) => (isEntity ? [top] : [])),
    passivate: (shards) => coordinator.passivateShards(shards, cluster.facts.shardGroups),
    async beforeRelease(shards) {
      // A node that has just joined does not know that an earlier owner may still hold a lease.
      while (shards.some(({ shard }) => resolver.isHolding(shard))) await pause(clock, handoffRetryMs)
      await downgradeShards(downgrades, shards)
      await coordinator.collectHandoffMail(
        shards.map(({ shard }) => shard),
        cluster.facts.shardGroups,
      )
      await mail.send(shards)
    },
    stop: (path) => coordinator.handOffEntity(path),
  })
}
