// spawn: starts an actor.
import {
  choice,
  definition,
  duration,
  flag,
  nodeName,
  option,
  optional,
  path,
  payloads,
  text,
} from '../../framework/parameters.ts'
import { nodeOf, placeOf } from './spawn-place.ts'
import { placedAt } from '../../framework/dispatch/location.ts'
import { threadOf } from '../../framework/dispatch/actor-home.ts'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'
import { defineCommand } from '../../framework/define.ts'
import type { LossPolicy } from '../../../../runtime/cluster/state/home.ts'
import type { RestartType } from '../../../../runtime/definitions/supervision.ts'
import type { Placed } from '../../framework/dispatch/location.ts'
import type { NodeKind } from '../../../../runtime/contracts/transport.ts'
import type { Command } from '../../framework/define.ts'
import type { PlaceInput } from './spawn-place.ts'

export interface SpawnInput extends PlaceInput {
  readonly definition: string
  readonly path: string | undefined
  readonly arg: readonly unknown[]
  readonly restart: RestartType | undefined
  readonly shutdown: number | undefined
}

export interface Spawned extends Placed {
  readonly path: string
  readonly definition: string
}

/** Requests a generated name when arguments follow. */
const noPath = '-'
const memberKinds: readonly NodeKind[] = ['initial', 'trusted', 'local', 'proxy']
const losses: readonly LossPolicy[] = ['rehome', 'wait', 'stop']
const restartTypes: readonly RestartType[] = ['permanent', 'transient', 'temporary']

export const spawn: Command<SpawnInput, Spawned> = defineCommand({
  name: 'spawn',
  summary: 'Spawn an actor and wait until it has started.',
  details:
    'Omit PATH or pass "-" to generate a name. The arguments are passed to the state factory of the definition.',
  risk: 'high',
  role: 'operate',
  parameters: {
    definition: definition('definition name; see "definitions"'),
    path: optional(path('actor path: segments joined by "/"')),
    arg: payloads('state factory arguments, as JSON5 literals'),
    restart: option(choice('restart policy; default transient', restartTypes)),
    shutdown: option(
      duration('graceful stop timeout, after which it is killed', { min: 0, max: 2_147_483_647 }),
    ),
    place: option(text('auto, main, dedicated or a thread number; default auto (least loaded)')),
    node: option(nodeName('spawn on this node; default the local node')),
    anywhere: flag('spawn on the least loaded node'),
    label: option(text('spawn on a node with this label')),
    kind: option(choice('spawn on a node of this kind', memberKinds)),
    near: option(path('spawn on the same node as this actor')),
    onNodeLoss: option(choice('node-loss policy; the default depends on the definition', losses)),
  },
  examples: [
    'spawn counter clicks',
    `spawn greeter hi 'Good day'`,
    'spawn counter - --restart permanent',
    'spawn counter visits --place main',
    'spawn counter likes --on-node-loss rehome',
  ],
  view: async () => (await import('./actors.view.ts')).spawn,
  async run(input, { node, signal }) {
    const found = node.definitions.get(input.definition)
    const name = input.path === noPath ? undefined : input.path
    const options = {
      ...(name === undefined ? {} : { name }),
      ...(input.restart === undefined ? {} : { restart: input.restart }),
      ...(input.shutdown === undefined ? {} : { shutdownMs: input.shutdown }),
      ...placeOf(node, input),
    }
    const ref = await unlessAborted(signal, node.spawnRoot({ definition: found, options, args: input.arg }))
    const spawned = { path: ref.path, definition: found.name, ...(await nodeOf(node, ref.path, signal)) }
    const { coordinator } = node
    const home = coordinator?.directory.homes.get(ref.path)
    if (coordinator === undefined || home === undefined) return spawned
    return placedAt(spawned, threadOf(coordinator, home))
  },
})
