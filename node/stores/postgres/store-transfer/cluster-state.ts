// Reads an embedded cluster's council state, and carries its named roots over to a store.
import { actorOnLoss } from '../../../../runtime/cluster/state/home.ts'
import { readCouncil } from '../../../../runtime/cluster/council/council-store.ts'
import { Replica } from '../../../../runtime/cluster/council/replica.ts'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { ClusterState } from '../../../../runtime/cluster/state/cluster-state.ts'
import { entityKey } from '../../../../runtime/cluster/state/entity-setting.ts'
import { prefixesOf } from '../../../../runtime/contracts/path.ts'
import { isTrusted, keepsJournal } from '../../../../runtime/cluster/state/member.ts'
import {
  holdersOf,
  replicaSetsVersion,
  shardKey,
} from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { StateReplica } from '../../../cluster/consensus/state-replica.ts'
import { SystemDurableDisk } from '../../../platform/system/system-durable-disk.ts'
import { idSecretKey } from '../../../../runtime/durable/keys/id-secret.ts'
import { closedSetting } from '../../../cluster/authorization/message-filters.ts'
import type { Stored } from '../../../../runtime/cluster/council/log-frame.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'

/** Replays the log that would win a Raft election. */
export async function readClusterState(folders: readonly string[]): Promise<ClusterFacts | undefined> {
  const disk = new SystemDurableDisk()
  const logs = await Promise.all(folders.map((folder) => readCouncil({ disk, folder }, undefined)))
  const [newest] = logs
    .filter((log) => log !== undefined)
    .toSorted((a, b) => lastOf(b).term - lastOf(a).term || lastOf(b).index - lastOf(a).index)
  if (newest === undefined) return undefined
  const machine = new StateReplica()
  const replica = new Replica(machine)
  if (newest.snapshot !== undefined) replica.restore(newest.snapshot)
  for (const entry of newest.entries) if (entry.index > replica.applied) replica.apply(entry)
  return machine.facts
}

/** Says why these journals may lack acknowledged records, if they may. */
export function findMissingData(
  facts: ClusterFacts | undefined,
  nodes: readonly { readonly name: string; readonly journal: Journal }[],
): string | undefined {
  if (facts === undefined)
    return nodes.length > 1 ? 'there are several journals, but no cluster folder' : undefined
  if (facts.formatLevel < replicaSetsVersion)
    return 'the cluster must first run once on this version of Troupe'
  const names = new Set(nodes.map(({ name }) => name))
  const short = nodes.find(({ name, journal }) => journal.tip < (facts.journalOf(name)?.position ?? Infinity))
  if (short !== undefined)
    return `the journal of "${short.name}" is an old copy or belongs to another cluster`
  // A member may have kept running after the given nodes stopped.
  const absent = [...facts.members()].find(
    (one) => isTrusted(one) && keepsJournal(one) && !names.has(one.name),
  )
  if (absent !== undefined) return `the journal of "${absent.name}" is missing`
  for (const [key, set] of facts.replicaSets()) {
    if (holdersOf(set).length === 0 || set.inSync.some((name) => names.has(name))) continue
    const canMerge = set.inSync.length === 0 && set.unverified.length > 0
    if (!canMerge || !set.unverified.every((name) => names.has(name)))
      return `no given journal has all records of "${key}", which were on ${holdersOf(set).join(', ')}`
  }
  return undefined
}

/** The nodes known to have all acknowledged records of an actor; empty if the council tracks none. */
export function inSyncNodes(facts: ClusterFacts, id: string): readonly string[] {
  const root = [...prefixesOf(id), id].findLast((path) => holdersOf(facts.replicas(path)).length > 0)
  if (root !== undefined) return facts.replicas(root).inSync
  const [type = '', key] = id.split('/', 2)
  const isEntity = key !== undefined && facts.setting(entityKey(type) ?? '') !== undefined
  return isEntity ? facts.replicas(shardKey(shardOf(`${type}/${key}`, facts.shardGroups))).inSync : []
}

/** A state without members, in which the roots that survive a node's loss wait for the first node. */
export function initialStoreState(facts: ClusterFacts | undefined, loneIdSecret?: string): ClusterState {
  const state = new ClusterState()
  const { homes, settings } = state.ledger
  const idSecret = facts === undefined ? loneIdSecret : facts.setting(idSecretKey)
  if (idSecret !== undefined) settings.set(idSecretKey, idSecret)
  if (facts === undefined) settings.set(closedSetting.key, closedSetting.value)
  for (const home of facts?.homes() ?? []) {
    if (actorOnLoss(home) === 'stop') continue
    const epoch = homes.nextEpoch()
    const onLoss = home.onLoss === 'follow' ? 'rehome' : home.onLoss
    homes.put({ ...home, onLoss, member: 0, epoch, since: epoch, isSettled: false })
  }
  return state
}

function lastOf({ entries, base }: Stored): Stored['base'] {
  return entries.at(-1) ?? base
}
