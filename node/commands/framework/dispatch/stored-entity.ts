// Reads an entity from its records, for commands whose actor is not in memory. Nothing here activates it.
import { liveHubOf } from '../../../features/live-views/live-hub.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { entityKeyOf } from '../../../journal/walk.ts'
import { ownerOf } from '../../../cluster/commit-feed/committed-records.ts'
import type { ActorStatus, ActorView } from '../../../../runtime/cell/diagnostics/inspect.ts'
import type { CommittedState, LiveEntity } from '../../../features/live-views/state-replica.ts'
import type { CommandNode } from '../context.ts'

export type ShownStatus = ActorStatus | 'passivated'

export interface ShownActor extends Omit<ActorView, 'status'> {
  readonly status: ShownStatus
}

export interface StoredEntity extends LiveEntity, CommittedState {
  readonly idleMs: number
  /** The member that would activate it; undefined without a cluster. */
  readonly owner: { readonly number: number; readonly name: string } | undefined
}

/** Undefined unless the path is that of a durable entity that has stored something. @throws {Fault} those of a recovery */
export async function readStored(node: CommandNode, path: string): Promise<StoredEntity | undefined> {
  const { cluster, entityManager, runtime } = node
  const key = entityKeyOf(path)
  if (key === undefined || runtime.host.durability === undefined || cluster?.isEntity(path) === false)
    return undefined
  const type = entityManager.register.find(path)
  if (type?.definition.isDurable !== true) return undefined
  const entity = { definition: type.definition, key, path }
  const stored = await liveHubOf(node).read(entity)
  if (!stored.hasData && stored.deliveryState.timerCount + stored.deliveryState.unackedCount === 0)
    return undefined
  return {
    ...entity,
    ...stored,
    idleMs: type.rules.idleMs,
    owner: cluster?.facts.member(ownerOf(cluster, path) ?? 0),
  }
}

/** Counters belong to an activation, so they are all zero. */
export function passivatedView({
  path,
  definition,
  owner,
}: StoredEntity): ShownActor & { readonly node?: string } {
  const account = { accepted: 0, handled: 0, waiting: 0, stashed: 0, inHand: 0, dead: 0, refused: 0 }
  const activity = { restarts: 0, children: 0, cpuMs: 0, busyMs: null, message: null, startsInMs: null }
  return {
    path,
    definition: definition.name,
    version: definition.version,
    behaviour: 'on',
    status: 'passivated',
    ...account,
    ...activity,
    ...(owner && { node: owner.name }),
  }
}

/** For commands that need a running actor, so that they do not suggest another entity with a similar key. */
export function refusePassivated({ path }: StoredEntity): never {
  throw new Fault('actor-unknown', `The entity "${path}" is passivated, so it has no running actor`, {
    hint: 'Its next message starts it from its records. Inspect it with "info" or "state".',
  })
}
