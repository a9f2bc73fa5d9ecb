// The serializable request that spawns a root. The node retains it to respawn the root after a thread loss.
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { OnLoss } from '../../../runtime/cluster/state/home.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { ChildOptions, RespawnOptions } from '../../../runtime/definitions/supervision.ts'

/** A place that holds for every start of a root, on any node. */
export type KeptPlace = 'main' | 'dedicated'

export function keptPlace(place: unknown): KeptPlace | undefined {
  return place === 'main' || place === 'dedicated' ? place : undefined
}

export interface RootSpawnRequest {
  /** The full path, generated for anonymous roots. */
  readonly path: string
  /** The counter in a generated name. */
  readonly number?: number
  readonly definition: string
  readonly version: number
  readonly args: readonly unknown[]
  readonly options: RespawnOptions
  readonly epoch: number
  /** Entities only: idle time before passivation. */
  readonly idleMs?: number | undefined
  readonly leavesEarly?: boolean | undefined
  /** Cluster only: the policy for the loss of its node. */
  readonly onLoss?: OnLoss
  /** Cluster only: spawning an existing root returns that root. */
  readonly isSingleton?: boolean
  /** Path of a remote actor whose end stops this root. */
  readonly owner?: string
  readonly place?: KeptPlace | undefined
}

/** Builds the request for a root's first incarnation. */
export function spawnRequestOf(root: {
  readonly path: string
  readonly number: number | undefined
  readonly definition: ActorDefinition
  readonly args: readonly unknown[]
  readonly options: ChildOptions
  readonly epoch: number
  readonly onLoss?: OnLoss | undefined
  readonly isSingleton?: boolean | undefined
  readonly owner?: string | undefined
  readonly place?: KeptPlace | undefined
}): RootSpawnRequest {
  const { path, number, definition, args, options, epoch, onLoss, isSingleton, owner } = root
  return {
    path,
    ...(number === undefined ? {} : { number }),
    definition: definition.name,
    version: definition.version,
    args,
    options,
    epoch,
    ...(onLoss === undefined ? {} : { onLoss }),
    ...(isSingleton === true ? { isSingleton } : {}),
    ...(owner === undefined ? {} : { owner }),
    ...(root.place === undefined ? {} : { place: root.place }),
  }
}

/** The request that starts a root again after the loss of its thread or node. */
export function respawnRequestOf(order: RootSpawnRequest, epoch: number): RootSpawnRequest {
  return { ...order, epoch, options: { ...order.options, hasRun: true } }
}

/**
 * Generates the path of an anonymous root.
 * @param isTaken detects names from an earlier process of this node that are still in use elsewhere
 */
export function newName(
  host: Pick<Host, 'name' | 'totals'>,
  { name }: ActorDefinition,
  isTaken: (path: string) => boolean,
): { readonly path: string; readonly number: number } {
  for (;;) {
    const number = ++host.totals.spawned
    const path = `${host.name}/${name}$${number.toString(36)}`
    if (!isTaken(path)) return { path, number }
  }
}

export const nodeActorName = 'node'

/** The path of the actor that stands for a member. `newName` begins at 1, so no other root has it. */
export function nodeActorPath(node: string): string {
  return `${node}/${nodeActorName}$0`
}
