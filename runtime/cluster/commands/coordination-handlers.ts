// Command handlers for named leases and settings.
import { entityNameIn } from '../state/entity-setting.ts'
import { isOpen } from '../state/member.ts'
import { isSickLease } from '../state/sick-member.ts'
import { drain, up } from './status-handlers.ts'
import { rebalanceShards } from './member-end.ts'
import { memberUnknown, refused } from './result.ts'
import { adoptImportedEntities } from './replica-handlers.ts'
import { idSecretKey } from '../../durable/keys/id-secret.ts'
import type { CommandResult } from './result.ts'
import type { EndLease, SetSetting, TakeLease } from './command.ts'
import type { StateTables } from '../state/state-tables.ts'

/** Limit on named leases, which are meant for cluster-wide singletons. */
export const leasesMax = 1_024
/** Settings of a cluster. */
export const settingsMax = 1_024

export function takeLease(tables: StateTables, { name, member }: TakeLease): CommandResult {
  const { members, leases, homes } = tables
  const taker = members.get(member)
  if (taker === undefined) return memberUnknown(member)
  const held = leases.get(name)
  if (held?.member === member) return { type: 'leased', epoch: held.epoch }
  if (held !== undefined)
    return refused('lease-taken', `member ${held.member} has "${name}" since epoch ${held.epoch}`)
  if (leases.size >= leasesMax) return refused('leases-full', `${leases.size} of ${leasesMax} are taken`)
  if (isSickLease(name, tables.formatLevel)) {
    if (!isOpen(taker)) return refused('lease-taken', `"${name}" is only for trusted members that are up`)
    drain(tables, { type: 'drain', number: member })
  }
  const epoch = homes.nextEpoch()
  leases.set(name, { name, member, epoch })
  tables.emit({ type: 'lease-changed', name, from: 0, to: member, epoch })
  return { type: 'leased', epoch }
}

export function endLease(tables: StateTables, { name, member, epoch }: EndLease): CommandResult {
  const held = tables.leases.get(name)
  if (held?.member !== member || held.epoch !== epoch) return { type: 'counted', count: 0 }
  tables.leases.delete(name)
  tables.emit({ type: 'lease-changed', name, from: member, to: 0, epoch })
  if (isSickLease(name, tables.formatLevel)) up(tables, { type: 'up', number: member })
  return { type: 'counted', count: 1 }
}

export function setSetting(tables: StateTables, { key, value }: SetSetting): CommandResult {
  const { settings, members } = tables
  const answer: CommandResult = { type: 'done', view: members.view }
  if (settings.get(key) === value || (key === idSecretKey && settings.has(key))) return answer
  if (value === undefined) settings.delete(key)
  else if (settings.has(key) || settings.size < settingsMax) settings.set(key, value)
  else return refused('settings-full', `there are ${settings.size} of ${settingsMax} settings`)
  tables.emit({ type: 'setting-changed', key, value })
  const entityType = entityNameIn(key)
  if (entityType === undefined) return answer
  adoptImportedEntities(tables, entityType)
  rebalanceShards(tables)
  return answer
}
