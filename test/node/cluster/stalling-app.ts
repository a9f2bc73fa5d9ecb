// Blocks the main thread of n2 in the hook that STALL_IN names, for long enough that the cluster removes the node.
import { defineActor, defineApp } from 'troupe'

export const echo = defineActor('echo', { on: { ping: () => 'pong' } })

function stall(hook, { node }) {
  if (node.name === 'n2' && process.env['STALL_IN'] === hook)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 7_000)
}

export const stalling = defineApp({
  name: 'stalling',
  perNode: { local: echo },
  async start(app) {
    await app.ref('local').ask('ping')
    stall('start', app)
  },
  routes: (_, app) => stall('routes', app),
})

export const dependent = defineApp({
  name: 'dependent',
  requires: ['stalling'],
  start: ({ node }) => node.cluster.settings.set(`started.${node.name}`, 'yes'),
})
