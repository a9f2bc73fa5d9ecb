// Parses the placement options of `spawn`.
import { argumentInvalid } from '../../framework/input.ts'
import { homeOf } from '../../framework/dispatch/actor-home.ts'
import { isNode } from '../../../../transports/link/id-translation.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import type { ClusterPlace } from '../../../../runtime/definitions/actor.ts'
import type { Located } from '../../framework/dispatch/location.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { RootOptions } from '../../../node-options.ts'
import type { LossPolicy } from '../../../../runtime/cluster/state/home.ts'
import type { Place } from '../../../hosting/thread-placement/place.ts'
import type { NodeKind } from '../../../../runtime/contracts/transport.ts'

/** Digits of a thread's number. */
const digitsMax = 6

/** Reads `auto`, `main`, `dedicated` or the number of a thread. @throws {Fault} `argument-invalid` */
export function placeFrom(text: string): Place {
  if (text === 'auto' || text === 'main' || text === 'dedicated') return text
  if (/^\d+$/.test(text) && text.length <= digitsMax) return { thread: Number(text) }
  throw argumentInvalid(
    { command: 'spawn', name: 'place' },
    text,
    'a place',
    'Use auto, main, dedicated or a thread number from "threads". For another node, use --node NAME.',
  )
}

export interface PlaceInput {
  readonly place: string | undefined
  readonly node: string | undefined
  readonly anywhere: boolean
  readonly label: string | undefined
  readonly kind: NodeKind | undefined
  readonly near: string | undefined
  readonly onNodeLoss: LossPolicy | undefined
}

/**
 * @throws {Fault} `argument-invalid` for conflicting options · `cluster-missing` for cluster options on a
 * standalone node
 */
export function placeOf(
  owner: Pick<CommandNode, 'name' | 'cluster'>,
  input: PlaceInput,
): Pick<RootOptions, 'place' | 'onNodeLoss'> {
  const { place, node, anywhere, label, kind, near, onNodeLoss } = input
  const placements: (readonly [name: string, place: ClusterPlace])[] = [
    ...(node === undefined ? [] : [['node', { node }] as const]),
    ...(anywhere ? [['anywhere', 'anywhere'] as const] : []),
    ...(label === undefined ? [] : [['label', { label }] as const]),
    ...(kind === undefined ? [] : [['kind', { kind }] as const]),
    ...(near === undefined ? [] : [['near', { near: { path: near } }] as const]),
  ]
  const [first, second] = placements
  if (first !== undefined) requireCluster(owner, `spawn --${first[0]}`)
  if (onNodeLoss !== undefined) requireCluster(owner, 'spawn --on-node-loss')
  const other = second?.[0] ?? (place === undefined ? undefined : 'place')
  if (first !== undefined && other !== undefined)
    throw argumentInvalid(
      { command: 'spawn', name: other },
      first[0],
      'one place',
      `Pass either --${first[0]} or --${other}.`,
    )
  return {
    ...(place === undefined ? {} : { place: placeFrom(place) }),
    ...(first === undefined ? {} : { place: first[1] }),
    ...(onNodeLoss === undefined ? {} : { onNodeLoss }),
  }
}

/** The node that hosts a newly spawned root. */
export async function nodeOf(node: CommandNode, path: string, signal: AbortSignal): Promise<Located> {
  const { cluster, coordinator, name } = node
  if (cluster === undefined || coordinator === undefined) return {}
  const home = await homeOf(coordinator, { path }, { signal })
  if (home === undefined || !isNode(home.thread)) return { node: name }
  return { node: cluster.facts.member(-home.thread)?.name ?? '' }
}
