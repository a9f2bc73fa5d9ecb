// Command handlers for membership. Each validates before it mutates.
import { endMember, assignWaitingRoots, rebalanceShards } from './member-end.ts'
import { membersMax } from '../state/member.ts'
import { isFence, raiseClusterVersion } from '../state/cluster-version.ts'
import { memberUnknown, refused } from './result.ts'
import { migrateReplicas } from './replica-migration.ts'
import { migrateEntityTypes } from './shard-handlers.ts'
import { releaseHold } from './status-handlers.ts'
import { isRetired } from '../state/kept-drain.ts'
import type { CommandResult, Refusal } from './result.ts'
import type { Finalize, Join, Leave, Mirror, Unrevoke, Remove, Revoke, Update } from './command.ts'
import type { Decision } from '../state/decision.ts'
import type { StateTables } from '../state/state-tables.ts'
import type { Member } from '../state/member.ts'

/** Limit on revoked peers. A revocation can be lifted once its certificates have expired. */
export const revokedPeersMax = 10_000

export function join(tables: StateTables, command: Join): CommandResult {
  const { members } = tables
  const { peer, uid, name, kind, addresses, labels, hosts, atMs, supportedLevel = 1 } = command
  if (isFence(command)) return { type: 'done', view: members.view }
  const again = members.byUid(uid)
  if (again?.peer === peer) return { type: 'joined', number: again.number, view: members.view }
  const older = members.byPeer(peer)
  const refusal = joinRefusal(tables, command, older)
  if (refusal !== undefined) return refusal
  if (older !== undefined) {
    const why = `its node has started again as "${name}"`
    endMember(tables, older, { end: 'superseded', decision: { why, atMs, by: 0, facts: [] } })
  }
  // Another machine has taken over the name.
  for (const kept of tables.keptDrains.values())
    if (kept.node === name && kept.peer !== peer && kept.until !== 'never')
      tables.keptDrains.delete(kept.peer)
  const member = members.add({
    peer,
    uid,
    name,
    kind,
    status: 'joining',
    addresses,
    labels: sortedUnique(labels),
    hosts: sortedUnique(hosts),
    load: 0,
    door: '',
    mirrors: [],
    mirrorsSince: 0,
    supportedLevel,
  })
  const previousVersion = tables.formatLevel
  raiseClusterVersion(tables)
  tables.emit({ type: 'member-joined', member, view: members.view })
  migrateReplicas(tables, member, previousVersion)
  migrateEntityTypes(tables, previousVersion)
  return { type: 'joined', number: member.number, view: members.view }
}

export function finalize(tables: StateTables, { level, lastMember }: Finalize): CommandResult {
  const { members } = tables
  if (members.lastNumber !== lastMember)
    return refused('member-outdated', 'a node joined meanwhile, and its release has not been checked')
  tables.formatLevel = Math.max(tables.formatLevel, level)
  return { type: 'done', view: members.view }
}

export function update(tables: StateTables, command: Update): CommandResult {
  const { members } = tables
  const before = members.get(command.number)
  if (before === undefined) return memberUnknown(command.number)
  const { addresses, labels, hosts, load, door } = command
  const member = {
    ...before,
    ...(addresses === undefined ? {} : { addresses }),
    ...(labels === undefined ? {} : { labels: sortedUnique(labels) }),
    ...(hosts === undefined ? {} : { hosts: sortedUnique(hosts) }),
    ...(load === undefined ? {} : { load }),
    ...(door === undefined ? {} : { door }),
  }
  const isNewView = [addresses, labels, hosts, door].some((one) => one !== undefined)
  members.change(member, isNewView)
  if (isNewView) tables.emit({ type: 'member-changed', member, before, view: members.view })
  else tables.emit({ type: 'load-changed', member, before })
  if (hosts !== undefined) {
    assignWaitingRoots(tables)
    rebalanceShards(tables)
  }
  return { type: 'done', view: members.view }
}

/** Every mirror must be another current member. */
export function mirror(tables: StateTables, { number, mirrors }: Mirror): CommandResult {
  const { members } = tables
  const before = members.get(number)
  if (before === undefined) return memberUnknown(number)
  const invalidMirror = mirrors.find((one) => one === number || members.get(one) === undefined)
  if (invalidMirror !== undefined) return memberUnknown(invalidMirror)
  const member = { ...before, mirrors: [...new Set(mirrors)], mirrorsSince: members.view + 1 }
  members.change(member, true)
  tables.emit({ type: 'member-changed', member, before, view: members.view })
  return { type: 'done', view: members.view }
}

export function leave(tables: StateTables, { number, atMs }: Leave): CommandResult {
  const decision = { why: 'it has left', atMs, by: number, facts: [] }
  return end(tables, number, { end: 'left', decision })
}

export function remove(tables: StateTables, { number, decision }: Remove): CommandResult {
  return end(tables, number, { end: 'removed', decision })
}

export function revoke(tables: StateTables, { peer, decision }: Revoke): CommandResult {
  const { members, revoked } = tables
  const count = revoked.size
  if (!revoked.has(peer)) {
    if (count >= revokedPeersMax)
      return refused('revocations-full', `${count} of ${revokedPeersMax} peers are revoked`)
    revoked.add(peer)
    tables.emit({ type: 'peer-revoked', peer })
  }
  const member = members.byPeer(peer)
  if (member !== undefined) endMember(tables, member, { end: 'revoked', decision })
  // A revoked node does not return.
  if (tables.heldPlacement !== undefined) releaseHold(tables, tables.heldPlacement)
  return { type: 'done', view: members.view }
}

export function unrevoke(tables: StateTables, { peer }: Unrevoke): CommandResult {
  if (tables.revoked.delete(peer)) tables.emit({ type: 'peer-pardoned', peer })
  return { type: 'done', view: tables.members.view }
}

function end(
  tables: StateTables,
  number: number,
  how: { end: 'left' | 'removed'; decision: Decision },
): CommandResult {
  const member = tables.members.get(number)
  if (member === undefined) return memberUnknown(number)
  endMember(tables, member, how)
  return { type: 'done', view: tables.members.view }
}

function joinRefusal(
  tables: StateTables,
  { peer, uid, name, supportedLevel = 1 }: Join,
  older: Member | undefined,
): Refusal | undefined {
  const { members, revoked, ended, formatLevel } = tables
  if (revoked.has(peer)) return refused('member-revoked', `peer ${peer} is revoked`)
  if (isRetired(tables, { peer })) return refused('member-revoked', 'it was retired by "cluster shrink"')
  if (supportedLevel < formatLevel)
    return refused(
      'member-outdated',
      `it supports cluster version ${supportedLevel}, but the cluster uses ${formatLevel}`,
    )
  // A delayed join from a removed process must not supersede its successor.
  const past = ended.find((one) => one.uid === uid)
  if (past !== undefined)
    return refused('member-ended', `this process was member ${past.number}, which has ended`)
  const same = members.byUid(uid)
  if (same !== undefined) return refused('member-ended', `member ${same.number} has the same uid`)
  const named = members.byName(name)
  if (named !== undefined && named !== older)
    return refused('name-taken', `member ${named.number}, with other keys, is "${name}"`)
  if (older === undefined && members.count >= membersMax)
    return refused('cluster-full', `it has ${members.count} of ${membersMax} members`)
  return undefined
}

function sortedUnique(words: readonly string[]): readonly string[] {
  return [...new Set(words)].toSorted()
}
