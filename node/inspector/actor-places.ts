// Where the actors run, for the map: each thread's newest supervision trees, and its entities as a count.
import { nodeOutline } from '../commands/admin/statistics/actor-outline.ts'
import { queryNodes } from '../commands/admin/statistics/node-query.ts'
import { builtInDefinitions } from '../server/telemetry/built-in-definitions.ts'
import type { ActorStatistics } from '../commands/admin/statistics/statistics.ts'
import type { Node } from '../node.ts'

/** Divided by the number of nodes, this gives the actors that one thread reports. */
const mappedActors = 180
/** Room for a small tree in each thread of a large cluster. */
const mappedActorsFloor = 6

export interface MappedActor extends Pick<
  ActorStatistics,
  'path' | 'root' | 'depth' | 'status' | 'restarts'
> {
  readonly isBuiltIn: boolean
}

export interface MappedThread {
  readonly slot: number
  readonly actors: readonly MappedActor[]
  /** Actors that are neither entities nor listed. */
  readonly more: number
  readonly entities: number
}

/** By node. One that has not answered has no threads. */
export type ActorPlaces = Readonly<Record<string, readonly MappedThread[]>>

export async function actorPlaces(node: Node, entityTypes: readonly string[]): Promise<ActorPlaces> {
  const builtIn = new Set(await builtInDefinitions(node))
  const nodes = Math.max(1, [...(node.cluster?.facts.members() ?? [])].length)
  const answers = await queryNodes(node, nodeOutline, {
    entityTypes,
    builtIn: [...builtIn],
    limit: Math.max(mappedActorsFloor, Math.ceil(mappedActors / nodes)),
  })
  return Object.fromEntries(
    answers.map((answer) => [
      answer.node,
      (answer.data?.parts ?? []).map(({ slot, data: { rows, total, entities } }) => ({
        slot,
        actors: rows.map(({ path, root, depth, status, restarts, definition }) => ({
          path,
          root,
          depth,
          status,
          restarts,
          isBuiltIn: builtIn.has(definition) || root.startsWith('$'),
        })),
        more: total - rows.length,
        entities,
      })),
    ]),
  )
}
