// Lists the routes and sockets of its node, and has a socket that parses its messages.
import { subscribe } from 'node:diagnostics_channel'
import { defineApp, defineCommand } from 'troupe'

const routes: [string, string][] = []
subscribe('fastify.initialization', ({ fastify }: any) =>
  fastify.addHook(
    'onRoute',
    ({ method, url }) => void routes.push(...[method].flat().map((one): [string, string] => [one, url])),
  ),
)

export const app = defineApp({
  name: 'route-list',
  sockets: {
    '/parser': {
      role: 'public',
      open: (socket) => socket.on('message', (data: Buffer) => JSON.parse(data.toString())),
    },
  },
  commands: [
    defineCommand({
      name: 'route-list',
      summary: 'List the routes and sockets.',
      role: 'admin',
      run: (_, { node }: any) => ({
        routes,
        sockets: node.apps.running.flatMap(({ spec }) => Object.keys(spec.sockets ?? {})),
      }),
    }),
  ],
})
