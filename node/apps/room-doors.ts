// Finds the ways into a room that bypass its `connected` handler or its endpoint's `authenticate`.
import { compiled } from '../../runtime/definition.ts'
import { admitAll } from '../../runtime/durable/room-context.ts'
import type { ActorDefinition } from '../../runtime/definition.ts'
import type { App } from './app.ts'
import type { ExposureProblem } from './exposure-check.ts'

export function admitsByHandler(definition: ActorDefinition | undefined): boolean {
  return (
    definition?.spec.connections !== undefined &&
    Reflect.get(definition.spec.on as object, 'connected') !== admitAll
  )
}

export function hasOwnLogin(type: string, apps: readonly Pick<App, 'spec'>[]): boolean {
  return apps.some(({ spec }) =>
    Object.values(spec.sockets ?? {}).some(
      (endpoint) =>
        'entity' in endpoint && endpoint.entity.name === type && endpoint.authenticate !== undefined,
    ),
  )
}

/** What the compatibility '0.6' would refuse. */
export function* openDoors(
  { rules }: App,
  apps: readonly App[],
): Generator<ExposureProblem & { type: string }> {
  const definitions = apps.flatMap(({ entities }) => entities.map(({ definition }) => compiled(definition)))
  const hint = "The compatibility '0.6' refuses them."
  for (const { glob, presence, seats, messages = [], role } of rules) {
    const definition = definitions.find(({ name }) => glob.startsWith(`${name}/`))
    if (presence !== true || definition === undefined) continue
    const type = definition.name
    if (messages.length > 0 && admitsByHandler(definition))
      yield {
        type,
        hint,
        problem: `callers whom "connected" has not admitted can send ${messages.join(', ')} to "${type}"`,
      }
    if (seats !== true && hasOwnLogin(type, apps))
      yield {
        type,
        hint,
        problem: `callers with the role "${role}" can take a seat at "${type}" without its endpoint's "authenticate"`,
      }
  }
}
