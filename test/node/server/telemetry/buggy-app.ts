// An app with a bug in each kind of place, and a request that calls an outside service from each.
import { defineApp, defineCommand, defineEntity, defineRead, defineWorkflow, Fault } from 'troupe'

const nothing: any = undefined
const call = async (place) => void (await (await fetch(`${process.env.COLLECTOR}/outside/${place}`)).text())

export const shelf = defineEntity('shelf', {
  state: () => ({}),
  view: () => nothing.inView,
  on: {
    byHttp: () => nothing.inHttp,
    bySocket: () => nothing.inSocket,
    enlisted: () => nothing.inTransaction,
    arm: (self) => void self.after(1, 'ring', undefined, { durable: false }),
    ring: () => nothing.inTimer,
    call: async (_, place) => await call(place),
    unencodable: () => () => {},
    buy() {
      throw new Fault('sold-out', 'Sold out')
    },
  },
})
export const brokenStep = defineWorkflow('broken-step', (flow) => flow.step('pay', () => nothing.inStep))
export const brokenRun = defineWorkflow('broken-run', async () => nothing.inRun)
export const shipping = defineWorkflow('shipping', (flow) => flow.step('ship', () => call('step')))
const command = (name, run) =>
  defineCommand({ name, summary: 'Test.', role: 'user', run: (_, { node }) => run(node) })

export const app = defineApp({
  name: 'buggy',
  entities: [shelf, brokenStep, brokenRun, shipping],
  auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
  access: {
    shelf: { role: 'user', watch: true, messages: ['byHttp', 'bySocket', 'arm', 'buy', 'unencodable'] },
  },
  commands: [
    command('broken command', () => nothing.inCommand),
    command('broken transaction', (node) =>
      node.transact([node.entity(shelf, 't')], (one) => one.ask('enlisted')),
    ),
    command('broken runs', (node) =>
      Promise.all([brokenStep, brokenRun].map((type) => node.entity(type, 'a').ask('start'))),
    ),
    defineRead({ name: 'broken read', role: 'user', run: () => nothing.inRead }),
    defineRead({ name: 'calling read', role: 'user', run: () => call('read') }),
    command('checkout', async (node) => {
      await call('command')
      await node.apps.call('calling read', {})
      await node.entity(shelf, 'a').ask('call', 'handler')
      await node.transact([node.entity(shelf, 'b')], (one) =>
        call('body').then(() => one.ask('call', 'participant')),
      )
      await node.entity(shipping, crypto.randomUUID()).ask('start')
    }),
  ],
})
