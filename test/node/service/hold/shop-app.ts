// An app with every kind of work that starts by itself. Each effect appends a line to the file `effects` in its data.
import { appendFileSync } from 'node:fs'
import {
  defineActor,
  defineApp,
  defineCommand,
  defineCron,
  defineEntity,
  defineQueue,
  defineWorkflow,
} from 'troupe'

const effect = (text: string) => appendFileSync(process.env['SHOP_EFFECTS'], `${text}\n`)
const isOpen = () => process.env['SHOP_IS_OPEN'] === 'yes'

export const mailer = defineEntity('mailer', {
  state: () => ({ sent: 0 }),
  on: {
    mail({ state }, text: string) {
      if (!isOpen()) throw new TypeError('The mailer is not ready')
      state.sent++
      effect(`mail ${text}`)
    },
  },
})

export const customer = defineEntity('customer', {
  state: () => ({ visits: 0 }),
  index: (state) => state,
  readOnly: ['visits'],
  on: {
    visit: ({ state }) => ++state.visits,
    visits: ({ state }) => state.visits,
    remindIn: (self, [key, ms]) => void self.after(ms, 'remind', key, { key }),
    remind: ({ path }, key: string) => effect(`reminder ${key} of ${path}`),
    write: (self, to: string) => self.entity(mailer, to).tell('mail', to, { reliable: true }),
  },
})

const till = defineQueue('till', { concurrency: 1 })

export const renewal = defineWorkflow('renewal', async (flow, waitMs: number) => {
  await flow.sleep('wait', waitMs)
  await flow.step('charge', () => effect(`charge ${flow.id}`))
})

export const checkout = defineWorkflow(
  'checkout',
  async (flow) => {
    await flow.step('greet', () => effect(`greet ${flow.id}`))
    await flow.waitFor('paid')
  },
  { queue: till },
)

export const report = defineCron('report', { run: () => effect('report') })

export const poller = defineActor('poller', {
  started: (self) => void self.after(50, 'poll'),
  on: { poll: () => effect('poll') },
})

export const app = defineApp({
  name: 'shop',
  entities: [mailer, customer, renewal, till, checkout, report],
  singletons: { poller },
  auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
  access: {
    customer: { role: 'user', messages: ['visit', 'visits'], query: true },
    renewal: { role: 'user', messages: ['status', 'cancel'] },
  },
  commands: [defineCommand({ name: 'buy', summary: 'Buy.', role: 'user', run: () => effect('buy') })],
  routes: (http) => void http.post('/hook', { config: { role: 'public' } }, async () => effect('hook')),
  async start({ node, every }) {
    if (!isOpen()) return
    every(50, 'sweep', () => effect('sweep'))
    await node.entity(report, 'daily').ask('schedule', { pattern: '* * * * * *' })
    await node.entity(renewal, 'backfill').ask('start', 0)
  },
})
