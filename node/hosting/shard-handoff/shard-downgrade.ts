// Downgrades the stored entities of shards that an operator sends back to older code, before they are handed off.
import { versionIn } from '../../../runtime/cluster/placement/hosting.ts'
import { typesIn } from '../../../runtime/cluster/placement/shard-hosts.ts'
import { groupOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { downgradeStored } from '../../../runtime/durable/state/downgrade-stored.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { keyOf } from '../entities/entity-types.ts'
import { headsBelow } from '../../journal/heads-below.ts'
import { checkChildren } from './newer-children.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'
import type { ClusterFacts, Shard } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'

const entitiesAtOnce = 64

export interface ShardDowngradeDeps {
  readonly host: Host
  facts(): ClusterFacts
  member(): number
  definitionOf(type: string): ActorDefinition | undefined
  definitions(): readonly ActorDefinition[]
  propose(command: Command): Promise<unknown>
  warn(message: string): void
}

/** A durable entity needs `upgrade` as well, to run here again if the rollback is abandoned. */
export function isReversible({ isDurable, spec }: ActorDefinition): boolean {
  return !isDurable || (spec.downgrade !== undefined && spec.upgrade !== undefined)
}

/**
 * If an entity cannot be downgraded, takes the shards back, so that they do not stay unavailable.
 * @param shards emptied shards with one next owner
 * @throws {Fault} `downgrade-failed`
 */
export async function downgradeShards(deps: ShardDowngradeDeps, shards: readonly Shard[]): Promise<void> {
  const { facts, member, propose, warn } = deps
  const returning = shards.filter(({ isReturning }) => isReturning === true)
  const hosts = facts().member(returning[0]?.owner ?? 0)?.hosts
  if (hosts === undefined) return
  const groups = new Set(returning.map(({ shard }) => groupOf(shard)))
  try {
    const types = [...groups].flatMap((group) => typesIn(facts().shardGroups, group))
    const refusal = await checkChildren({
      durability: deps.host.durability,
      facts: facts(),
      definitions: deps.definitions(),
      hosts,
      shards: returning.map(({ shard }) => shard),
      types,
    })
    if (refusal !== undefined) throw refusal
    for (const type of types) await downgradeType(deps, returning, type, versionIn(hosts, type))
  } catch (error) {
    const fault = Fault.wrap(error, 'downgrade-failed', 'Cannot downgrade an entity')
    warn(`${returning.length} shards stay on this node: ${fault.message}`)
    const marks = returning.map(({ shard, epoch }) => ({ shard, epoch }))
    await propose({ type: 'shift', shards: marks, to: member(), isReturning: false })
    throw fault
  }
}

async function downgradeType(
  { host, facts, definitionOf }: ShardDowngradeDeps,
  shards: readonly Shard[],
  type: string,
  version: number,
): Promise<void> {
  const { durability } = host
  const definition = definitionOf(type)
  if (durability === undefined || definition?.isDurable !== true) return
  if (version === 0 || version >= definition.version) return
  if (!isReversible(definition))
    throw new Fault(
      'downgrade-failed',
      `Cannot downgrade "${type}": it needs both an upgrade and a downgrade`,
      {
        hint: 'Add them to the newer version.',
      },
    )
  const epochs = new Map(shards.map(({ shard, epoch }) => [shard, epoch]))
  const isSelected = (id: string): boolean => {
    const { shard = -1, epoch } = facts().shardOf(id) ?? {}
    return epochs.get(shard) === epoch && id.split('/').length === 2 && facts().under(id) === undefined
  }
  const downgrade = async (ids: readonly string[]): Promise<void> => {
    const results = await Promise.allSettled(
      ids.filter(isSelected).map((id) =>
        downgradeStored(host, durability, { id, definition, args: [keyOf(id)] }, version).catch(
          (error: unknown) => {
            throw Fault.wrap(error, 'downgrade-failed', `Cannot downgrade "${id}" to version ${version}`)
          },
        ),
      ),
    )
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }
  const batch: string[] = []
  for await (const { id, isEnded } of headsBelow(durability.journal, `${type}/`))
    if (!isEnded && isSelected(id) && batch.push(id) >= entitiesAtOnce) await downgrade(batch.splice(0))
  await downgrade(batch)
}
