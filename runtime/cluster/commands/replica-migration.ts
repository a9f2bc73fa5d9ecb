// Creates the replica sets of a cluster that ran at version 1, which did not record where records are.
import { entityNameIn } from '../state/entity-setting.ts'
import { isTrusted, keepsJournal } from '../state/member.ts'
import { newJournal } from './replica-handlers.ts'
import { replicaSetsVersion, shardKey } from '../state/replicas/replica-set.ts'
import type { Member } from '../state/member.ts'
import type { StateTables } from '../state/state-tables.ts'

/** Called after each join. @param previousVersion the cluster version before it */
export function migrateReplicas(tables: StateTables, joined: Member, previousVersion: number): void {
  if (tables.formatLevel < replicaSetsVersion || joined.number === 1) return
  if (previousVersion < replicaSetsVersion) createSets(tables)
  else if (!storesShards(joined) && isUnregisteredPeer(tables, joined)) excludeFromShards(tables, joined.name)
}

/**
 * A durable root only ever ran where its records were. A shard could be assigned to any node, so its newest records
 * may be on any node that the council remembers.
 */
function createSets(tables: StateTables): void {
  const { members, ended, homes, replicas, settings, shards, revoked } = tables
  const known = [...members.all(), ...ended].filter(({ peer }) => !revoked.has(peer))
  const nodes = [...new Set(known.map(({ name }) => name))]
  for (const node of nodes) replicas.journals.set(node, newJournal(node))
  for (const { top, node, onLoss } of homes.all())
    if (onLoss === 'follow') tables.setReplicas(top, { inSync: [node] })
  if (!settings.keys().some((key) => entityNameIn(key) !== undefined)) return
  const unverified = nodes.filter((node) => {
    const member = members.byName(node)
    return member === undefined || storesShards(member)
  })
  for (const { shard } of shards.all()) tables.setReplicas(shardKey(shard), { unverified })
}

function isUnregisteredPeer({ replicas, ended }: StateTables, { name, peer }: Member): boolean {
  return replicas.journalOf(name)?.member === 0 && ended.some((one) => one.name === name && one.peer === peer)
}

/** A node that was down during the migration turns out to have no entity records. */
function excludeFromShards(tables: StateTables, node: string): void {
  for (const { shard } of tables.shards.all()) {
    const set = tables.replicas.replicas(shardKey(shard))
    if (set.unverified.includes(node))
      tables.setReplicas(shardKey(shard), {
        ...set,
        unverified: set.unverified.filter((one) => one !== node),
      })
  }
}

function storesShards(member: Member): boolean {
  return isTrusted(member) && keepsJournal(member)
}
