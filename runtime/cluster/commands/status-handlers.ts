// Command handlers that change a member's status.
import { isSickLease, sickLeaseName } from '../state/sick-member.ts'
import { assignWaitingRoots, rebalanceShards } from './member-end.ts'
import { memberUnknown } from './result.ts'
import type { Member, MemberStatus } from '../state/member.ts'
import type { StateTables } from '../state/state-tables.ts'
import type { Drain, Up } from './command.ts'
import type { CommandResult } from './result.ts'

export function up(tables: StateTables, { number }: Up): CommandResult {
  const answer = setStatus(tables, number, 'up')
  if (answer.type === 'done') assignWaitingRoots(tables)
  return answer
}

export function drain(tables: StateTables, { number }: Drain): CommandResult {
  return setStatus(tables, number, 'draining')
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
