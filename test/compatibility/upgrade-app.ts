// An app that every release since ae06ed8 can run: events, saved states, reliable messages, timers and workflows.
import * as troupe from 'troupe'

const { defineActor, defineApp, defineWorkflow } = troupe
const queue = 'defineQueue' in troupe ? troupe.defineQueue('slots', { concurrency: 8 }) : undefined

const total = defineActor('total', {
  durable: 'state',
  state: () => ({ sum: 0 }),
  on: {
    async add(self, amount: number) {
      self.state.sum += amount
      await self.save()
    },
    get: (self) => self.state.sum,
  },
})

const account = defineActor('account', {
  outputGate: true,
  state: () => ({ balance: 100, count: 0 }),
  snapshots: { every: 20 },
  index: ({ balance }) => ({ balance, tags: ['open'] }),
  events: {
    deposited: (state, amount: number) => ({ balance: state.balance + amount, count: state.count + 1 }),
  },
  on: {
    deposit(self, amount: number) {
      self.after(700, 'report', amount, { key: `report ${self.state.count}`, durable: true })
      void self.persist('deposited', amount)
    },
    report: (self, amount: number) => self.entity(total, 'all').tell('add', amount, { reliable: true }),
    get: (self) => self.state.balance,
  },
})

/** Large enough to be stored as patches. */
const diary =
  'defineEntity' in troupe
    ? troupe.defineEntity('diary', {
        state: () => ({ lines: Array.from({ length: 200 }, (_, line) => `an empty line ${line}`) }),
        on: {
          write: ({ state }, line: string) => void state.lines.splice(100, 0, line),
          read: ({ state }) => state.lines.slice(100, -100).toReversed(),
        },
      })
    : undefined

const book = defineWorkflow('book', (flow, amount: number) =>
  flow.step(
    'deposit',
    ({ entity, idempotencyKey }) => entity(account, 'shop').ask('deposit', amount, { idempotencyKey }),
    {
      retry: { attemptsMax: 100, factor: 1 },
      queue,
    },
  ),
)

const invoice = defineWorkflow('invoice', async (flow) => {
  await Promise.race([flow.waitFor('approval'), flow.sleep('limit', 50)])
  let paid = 0
  for (let amount; (amount = await flow.waitFor<number>('payment')) > 0;) paid += amount
  await flow.child(book, flow.id, paid)
  return paid
})

export const app = defineApp({
  name: 'bank',
  entities: [total, account, book, invoice, ...(queue ? [queue] : []), ...(diary ? [diary] : [])],
})
