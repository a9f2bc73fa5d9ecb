// Command handlers for shards: the group of an entity type, handoffs and shifts between releases.
import { groupFor, releaseOf, shardGroupsVersion, typesIn } from '../placement/shard-hosts.ts'
import { councilLevels } from '../state/council-levels.ts'
import { groupOf } from '../placement/shard-of.ts'
import { entityNameIn } from '../state/entity-setting.ts'
import { shardKey } from '../state/replicas/replica-set.ts'
import { settingsMax } from './coordination-handlers.ts'
import { noteShards, rebalanceShards } from './member-end.ts'
import { memberUnknown, refused } from './result.ts'
import { endHold } from './placement-hold.ts'
import type { StateTables } from '../state/state-tables.ts'
import type { PinShards, PlaceEntityType, Shed, ShiftShards } from './command.ts'
import type { CommandResult } from './result.ts'

export function placeEntityType(tables: StateTables, { name }: PlaceEntityType): CommandResult {
  const { members, shards, replicas } = tables
  const answer: CommandResult = { type: 'done', view: members.view }
  if (shards.groups.has(name)) return answer
  if (shards.groups.size >= settingsMax)
    return refused('settings-full', `there are ${shards.groups.size} of ${settingsMax} entity types`)
  // Records from before a node joined are merged into group 0 when their type is announced.
  const isImported = replicas.journals.values().some(({ importedTypes }) => importedTypes.includes(name))
  shards.place(name, isImported ? 0 : groupFor(name, shards.groups, members.all()))
  rebalanceShards(tables)
  tables.emit({ type: 'entity-type-placed', name })
  return answer
}

/** Called after each join. Before groups existed, every announced type could have records in group 0. */
export function migrateEntityTypes(
  { formatLevel, settings, shards }: StateTables,
  previousVersion: number,
): void {
  if (previousVersion >= shardGroupsVersion || formatLevel < shardGroupsVersion) return
  for (const name of settings.keys().flatMap((key) => [entityNameIn(key) ?? []].flat())) shards.place(name, 0)
}

/** Completes handoffs, so that the new owners may start. */
export function shed(tables: StateTables, { member, shards: marks }: Shed): CommandResult {
  const { members, shards } = tables
  if (members.get(member) === undefined) return memberUnknown(member)
  const recordsWriters = tables.formatLevel >= councilLevels.keptHandoffMail
  const changed = shards.change(marks, (shard) => {
    if (shard.from !== member) return shard
    const owner = members.get(shard.owner)
    const completed = { ...shard, from: 0, ...(recordsWriters && { writerEpoch: shard.epoch }) }
    const { isReturning, needs: _, ...rest } = completed
    if (isReturning !== true || owner === undefined) return completed
    const needs = releaseOf(owner, typesIn(shards.groups, groupOf(shard.shard)))
    return { ...rest, ...(needs.length > 0 && { needs }) }
  })
  noteShards(tables, changed)
  // A shard whose target changed during the handoff moves on now.
  if (
    tables.formatLevel >= councilLevels.servingHandoffs &&
    changed.some(({ target }) => target !== undefined)
  )
    rebalanceShards(tables)
  return { type: 'counted', count: changed.length }
}

export function shiftShards(
  tables: StateTables,
  { shards: marks, to, isReturning }: ShiftShards,
): CommandResult {
  if (tables.members.get(to) === undefined) return memberUnknown(to)
  endHold(tables)
  const changed = tables.shards.change(marks, (shard) => {
    const { isReturning: _, pin: __, ...rest } = shard
    // A handoff that is under way may already have passed the downgrade.
    if (isReturning && shard.from !== 0) return shard
    return { ...rest, target: to, ...(isReturning && { isReturning }) }
  })
  rebalanceShards(tables)
  for (const { shard } of changed) tables.emit({ type: 'replicas-changed', key: shardKey(shard) })
  return { type: 'counted', count: changed.length }
}

export function pinShards(tables: StateTables, { shards: marks, to, pin }: PinShards): CommandResult {
  if (tables.members.get(to) === undefined) return memberUnknown(to)
  const changed = tables.shards.change(marks, (shard) => {
    const { pin: _, ...rest } = shard
    if (shard.isReturning === true) return shard
    return pin === undefined ? rest : { ...rest, target: to, pin }
  })
  rebalanceShards(tables)
  for (const { shard } of changed) tables.emit({ type: 'replicas-changed', key: shardKey(shard) })
  return { type: 'counted', count: changed.length }
}
