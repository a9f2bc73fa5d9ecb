// Command handlers for replica sets. Invariant: a node is listed as in sync only while it has every acknowledged record.
import { assignWaitingRoots, rebalanceShards } from './member-end.ts'
import { groupOf } from '../placement/shard-of.ts'
import { entityKey } from '../state/entity-setting.ts'
import { inSyncMembers, missingHolders, shardIn, shardKey, writerOf } from '../state/replicas/replica-set.ts'
import { isTrusted } from '../state/member.ts'
import { memberUnknown, refused } from './result.ts'
import { endHold } from './placement-hold.ts'
import { councilLevels } from '../state/council-levels.ts'
import { isMirrored } from '../state/home.ts'
import { isRetired } from '../state/kept-drain.ts'
import { stoppedEpochOf } from '../state/replicas/stopped-roots.ts'
import type {
  AcceptLoss,
  RegisterJournal,
  ReplicaUpdate,
  SetBaselines,
  UpdateReplicas,
  Behind,
} from './command.ts'
import type { CommandResult } from './result.ts'
import type { Member } from '../state/member.ts'
import type { NodeJournal, ReplicaSet, SplitCopy } from '../state/replicas/replica-set.ts'
import type { StateTables } from '../state/state-tables.ts'

export function newJournal(node: string): NodeJournal {
  return {
    node,
    member: 0,
    isTrusted: false,
    position: 0,
    lostPosition: 0,
    isLossAccepted: false,
    importedTypes: [],
  }
}

export function registerJournal(tables: StateTables, command: RegisterJournal): CommandResult {
  const { members, replicas, settings } = tables
  const member = members.get(command.member)
  if (member === undefined) return memberUnknown(command.member)
  const known = replicas.journalOf(member.name)
  if (known?.isTrusted === true && !isTrusted(member))
    return refused('name-taken', `"${member.name}" is the name of a trusted node with a journal`)
  const importedTypes = known === undefined && isTrusted(member) ? command.importedTypes : []
  const conflict = importedTypes.find((type) => settings.has(entityKey(type) ?? ''))
  if (conflict !== undefined)
    return refused(
      'journal-foreign',
      `its journal has "${conflict}" entities from outside this cluster, which has its own`,
    )
  if (known?.member === member.number)
    replicas.journals.set(member.name, { ...known, position: Math.max(known.position, command.position) })
  else admitJournal(tables, member, known ?? { ...newJournal(member.name), importedTypes }, command)
  return { type: 'done', view: members.view }
}

function admitJournal(
  tables: StateTables,
  member: Member,
  known: NodeJournal,
  { position, condition }: RegisterJournal,
): void {
  const { name: node } = member
  const isShorter = position < known.position && condition !== 'restored'
  // The original journal may be back after a start with the wrong folder, without the records written meanwhile.
  // A node calls its journal intact only if that has the replacement's marker.
  const isReplacement = condition === 'intact' && tables.formatLevel >= councilLevels.retiredNodes
  const mayBeOriginal = known.lostPosition > 0 && position >= known.lostPosition && !isReplacement
  const stillLost = mayBeOriginal ? 0 : known.lostPosition
  const lostPosition = isShorter ? known.position : stillLost
  tables.replicas.journals.set(node, {
    ...known,
    member: member.number,
    isTrusted: isTrusted(member),
    position,
    lostPosition,
  })
  if (isShorter || condition === 'damaged') demote(tables, node, () => 'lost')
  else if (condition === 'backup') demote(tables, node, standingOfBackup)
  else if (condition !== 'intact' || mayBeOriginal) demote(tables, node, () => 'unverified')
  tables.emit({ type: 'journal-registered', node })
  assignWaitingRoots(tables)
  rebalanceShards(tables)
}

type Standing = 'lost' | 'unverified'

/** A recent backup may have records that unverified copies lack, so it joins their merge. Backups alone never serve. */
function standingOfBackup({ inSync, unverified }: ReplicaSet): Standing {
  return inSync.length === 0 && unverified.length > 0 ? 'unverified' : 'lost'
}

function demote(tables: StateTables, node: string, standingBeside: (others: ReplicaSet) => Standing): void {
  tables.baselines.deleteNode(node)
  for (const [key, set] of tables.replicas.replicaSets()) {
    const { inSync, unverified } = set
    const isInSplit = set.split?.former === node || set.split?.substitute === node
    const rest = {
      ...set,
      inSync: without(inSync, node),
      unverified: without(unverified, node),
      split: isInSplit ? undefined : set.split,
    }
    const to = standingBeside(rest)
    if (inSync.includes(node) || unverified.includes(node))
      tables.setReplicas(key, { ...rest, [to]: [...rest[to], node] })
    else if (isInSplit) tables.setReplicas(key, rest)
  }
}

/** The baselines still hold, because a journal that is older than they are counts as shorter. */
export function markBehind(tables: StateTables, { member, ahead, keys }: Behind): CommandResult {
  const node = tables.members.get(member)?.name
  if (node === undefined) return memberUnknown(member)
  const listed = keys.filter((key) => tables.replicas.replicas(key).inSync.includes(node))
  for (const key of listed) {
    const set = tables.replicas.replicas(key)
    const inSync = without(set.inSync, node)
    const merged = inSync.includes(ahead) ? [node] : [node, ahead]
    tables.setReplicas(key, { ...set, inSync, unverified: [...set.unverified, ...merged] })
  }
  assignWaitingRoots(tables)
  return { type: 'counted', count: listed.length }
}

export function updateReplicas(tables: StateTables, { member, updates }: UpdateReplicas): CommandResult {
  const { members, replicas } = tables
  const registeredName = (number: number): string | undefined =>
    replicas.replicaMember(members.get(number)?.name ?? '')?.name
  const owner = registeredName(member)
  if (owner === undefined) return memberUnknown(member)
  const isRetiredMember = (number: number): boolean => isRetired(tables, members.get(number) ?? { peer: '' })
  const mayCopyStopped = members.get(member)?.status === 'up' && replicas.journalOf(owner)?.isTrusted === true
  const isStopped = ({ key, epoch, version }: ReplicaUpdate): boolean =>
    tables.formatLevel >= councilLevels.copiesOfStoppedActors &&
    version > 0 &&
    replicas.replicas(key).version === version &&
    stoppedEpochOf(key, tables.homes.get(key)) === epoch
  const stopped = new Set(mayCopyStopped ? updates.filter(isStopped) : [])
  const current = updates.filter((update) => stopped.has(update) || isCurrent(tables, member, update))
  for (const update of current) {
    const { key, add, remove } = update
    const kept = replicas.replicas(key).inSync.filter((node) => !remove.includes(node))
    const added = add.filter((one) => !isRetiredMember(one)).flatMap((number) => registeredName(number) ?? [])
    const inSync = [owner, ...kept, ...added]
    const isSole = !stopped.has(update) && inSync.every((node) => node === owner)
    tables.setReplicas(key, { inSync, split: isSole ? splitCopyOf(tables, key, owner) : undefined })
  }
  if (stopped.values().some(({ epoch }) => epoch > 0)) assignWaitingRoots(tables)
  if (current.some(({ key }) => shardIn(key) !== undefined)) rebalanceShards(tables)
  return { type: 'counted', count: current.length }
}

/** The copy that remains beside the owner's when it drops its last in-sync replica, and writes to another mirror. */
function splitCopyOf(tables: StateTables, key: string, owner: string): SplitCopy | undefined {
  const { members, replicas, homes } = tables
  const home = homes.get(key)
  if (tables.formatLevel < councilLevels.splitCopies || (home !== undefined && !isMirrored(home)))
    return undefined
  const { inSync } = replicas.replicas(key)
  const former = inSync.find((node) => node !== owner && replicas.journalOf(node)?.isTrusted === true)
  const mirrors = members.byName(owner)?.mirrors.flatMap((number) => members.get(number)?.name ?? [])
  const substitute = replicas.journalOf(mirrors?.find((node) => !inSync.includes(node)) ?? '')
  if (former === undefined || substitute === undefined) return undefined
  return { former, substitute: substitute.node, since: substitute.position }
}

export function setBaselines(tables: StateTables, { owner, peer, shards }: SetBaselines): CommandResult {
  const { members, replicas, baselines } = tables
  const sides = [owner, peer].flatMap((side) => {
    const journal = replicas.journalOf(members.get(side.member)?.name ?? '')
    return journal?.member === side.member ? [{ ...side, journal }] : []
  })
  // A node that has restarted since may have another journal.
  if (sides.length < 2) return { type: 'counted', count: 0 }
  for (const { journal, reached } of sides)
    replicas.journals.set(journal.node, { ...journal, position: Math.max(journal.position, reached) })
  const logs = sides.map(({ journal, position }) => ({ node: journal.node, position }))
  const current = shards
    .filter((one) => isCurrent(tables, owner.member, one))
    .flatMap(({ key }) => shardIn(key) ?? [])
  for (const shard of current) baselines.put({ shard, logs })
  return { type: 'counted', count: current.length }
}

function isCurrent(
  { homes, shards, replicas }: StateTables,
  member: number,
  { key, epoch, version }: Pick<ReplicaUpdate, 'key' | 'epoch' | 'version'>,
): boolean {
  if (replicas.replicas(key).version !== version) return false
  const shard = shards.all()[shardIn(key) ?? -1]
  if (shard !== undefined) return writerOf(shard) === member && shard.epoch === epoch
  const home = homes.get(key)
  return home?.member === member && home.epoch === epoch
}

/** Changes only the sets that are waiting for the node. Those with no other in-sync holder merge all live copies. */
export function acceptLoss(tables: StateTables, { node }: AcceptLoss): CommandResult {
  const { members, replicas } = tables
  const live = [...members.all()]
    .filter(isTrusted)
    .flatMap(({ name }) => replicas.replicaMember(name)?.name ?? [])
  const waiting = [...replicas.replicaSets()].filter(([, set]) =>
    missingHolders(replicas, set).includes(node),
  )
  for (const [key, set] of waiting) {
    const inSync = without(set.inSync, node)
    if (inSync.length > 0) tables.setReplicas(key, { ...set, inSync })
    else tables.setReplicas(key, { unverified: [...without(set.unverified, node), ...live] })
  }
  tables.baselines.deleteNode(node)
  if (tables.heldPlacement?.nodes.some(({ name }) => name === node) === true) endHold(tables)
  const journal = replicas.journalOf(node)
  if (journal !== undefined && waiting.length > 0)
    replicas.journals.set(node, { ...journal, isLossAccepted: true, importedTypes: [] })
  assignWaitingRoots(tables)
  rebalanceShards(tables)
  return { type: 'counted', count: waiting.length }
}

/** When an entity type is announced, every shard must merge the records of it that nodes had before they joined. */
export function adoptImportedEntities(tables: StateTables, type: string): void {
  const { replicas, shards } = tables
  const sources = [...replicas.journals.values()].filter(({ importedTypes }) => importedTypes.includes(type))
  if (sources.length === 0) return
  for (const { shard } of shards.all()) {
    if (groupOf(shard) !== (shards.groups.get(type) ?? 0)) continue
    const set = replicas.replicas(shardKey(shard))
    const [live] = inSyncMembers(replicas, set)
    const holders = live === undefined ? [...set.inSync, ...set.unverified] : [live.name]
    // A lost shard still needs the operator's decision, which merges all copies.
    if (holders.length === 0 && set.lost.length > 0) continue
    tables.setReplicas(shardKey(shard), { unverified: [...holders, ...sources.map(({ node }) => node)] })
  }
}

function without(nodes: readonly string[], node: string): string[] {
  return nodes.filter((one) => one !== node)
}
