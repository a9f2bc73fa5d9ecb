// Command handlers that change a member's status, and with it the hold on placement.
import { isSickLease, sickLeaseName } from '../state/sick-member.ts'
import { assignWaitingRoots, rebalanceShards } from './member-end.ts'
import { memberUnknown } from './result.ts'
import { beginHold, endHold } from './placement-hold.ts'
import { isTrusted } from '../state/member.ts'
import type { Member, MemberStatus } from '../state/member.ts'
import type { StateTables } from '../state/state-tables.ts'
import type { Drain, EndHold, ExpectBack, Stopping, Up } from './command.ts'
import type { CommandResult } from './result.ts'

export function up(tables: StateTables, { number }: Up): CommandResult {
  const { members, replicas, heldPlacement } = tables
  const member = replicas.replicaMember(members.get(number)?.name ?? '')
  const isDrained = tables.keptDrains.has(members.get(number)?.peer ?? '')
  // A node with a new name may be the absent node's replacement, and gets its share at once.
  if (
    !isDrained &&
    member !== undefined &&
    isTrusted(member) &&
    heldPlacement?.nodes.every(({ name }) => name !== member.name) === true
  )
    endHold(tables)
  const answer = setStatus(tables, number, isDrained ? 'draining' : 'up')
  if (answer.type === 'done') assignWaitingRoots(tables)
  return answer
}

export function drain(tables: StateTables, { number }: Drain): CommandResult {
  const answer = setStatus(tables, number, 'draining')
  if (answer.type === 'done' && tables.heldPlacement !== undefined) releaseHold(tables, tables.heldPlacement)
  return answer
}

export function stopping(tables: StateTables, { number }: Stopping): CommandResult {
  const member = tables.members.get(number)
  if (member !== undefined) beginHold(tables, member)
  return setStatus(tables, number, 'draining')
}

export function expectBack(tables: StateTables, { member, isExpected }: ExpectBack): CommandResult {
  if (tables.members.get(member) === undefined) return memberUnknown(member)
  if (isExpected) tables.expectedBack.add(member)
  else tables.expectedBack.delete(member)
  return { type: 'done', view: tables.members.view }
}

export function releaseHold(tables: StateTables, { since }: Pick<EndHold, 'since'>): CommandResult {
  if (tables.heldPlacement?.since === since) {
    endHold(tables)
    rebalanceShards(tables)
  }
  return { type: 'done', view: tables.members.view }
}

function setStatus(tables: StateTables, number: number, status: MemberStatus): CommandResult {
  const { members } = tables
  const before = members.get(number)
  if (before === undefined) return memberUnknown(number)
  endSickLease(tables, number)
  if (before.status === status) return { type: 'done', view: members.view }
  const member: Member = { ...before, status }
  members.change(member, true)
  tables.emit({ type: 'member-changed', member, before, view: members.view })
  rebalanceShards(tables)
  return { type: 'done', view: members.view }
}

function endSickLease(tables: StateTables, number: number): void {
  const lease = tables.leases.get(sickLeaseName)
  if (lease?.member !== number || !isSickLease(lease.name, tables.formatLevel)) return
  tables.leases.delete(lease.name)
  tables.emit({ type: 'lease-changed', name: lease.name, from: number, to: 0, epoch: lease.epoch })
}
