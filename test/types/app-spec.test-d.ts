// The types of an app's sockets and of a service's options.
import { defineApp, defineEntity } from 'troupe'
import { expectTypeOf } from 'vitest'
import type { AppContext, AppSocket, Caller, Role, ServiceOptions } from 'troupe'

const options: ServiceOptions = { http: { behindProxy: 2 } }
export const isBehindProxy: boolean = options.http?.behindProxy ?? false

const echo: AppSocket = {
  role: 'user',
  open: (_, { params }) => expectTypeOf(params).toEqualTypeOf<Readonly<Record<string, string>>>(),
}
const hall = defineEntity('hall', { state: () => ({}), on: {} })
const app = defineApp({
  name: 'chat',
  sockets: {
    '/echo': echo,
    '/inline/:name': { role: 'user', open: (socket, { params }) => socket.send(params['name'] ?? '') },
    '/halls/:key': { entity: hall },
    // @ts-expect-error it needs a role
    '/nobody': { open() {} },
  },
})

declare const socket: Parameters<AppSocket['open']>[0]
declare const context: { caller: Caller; url: URL; app: AppContext }
echo.open(socket, context)
echo.open(socket, { ...context, params: {} })
for (const endpoint of Object.values(app.spec.sockets ?? {})) {
  expectTypeOf(endpoint.role).toEqualTypeOf<Role>()
  endpoint.open(socket, context)
  if ('entity' in endpoint) expectTypeOf(endpoint.entity.name).toBeString()
  else expectTypeOf(endpoint).toExtend<AppSocket>()
  if ('open' in endpoint) endpoint.open(socket, { ...context, params: {} })
  else expectTypeOf(endpoint.entity.name).toBeString()
}
