// Tells what guards the way into a room: its `connected` handler, or its endpoint's `authenticate`.
import { admitAll } from '../../runtime/definitions/connections.ts'
import type { ActorDefinition } from '../../runtime/definitions/definition.ts'
import type { App } from './app.ts'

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
