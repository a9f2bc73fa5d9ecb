import { defineApp, defineEntity, defineQueue, defineWorkflow } from 'troupe'

/** For simulated threads, which share this module with their test. */
export const outside = { block: undefined, waiting: [], isFixed: false }
const hoard = []

async function misbehave(self, how) {
  if (how === 'fine' || outside.isFixed) return
  if (how === 'loop' && outside.block === undefined) for (;;);
  if (how === 'leak') for (;;) hoard.push(Array(100_000).fill(0.5))
  if (how === 'slow leak') for (; ; await new Promise(setImmediate)) hoard.push(Array(20_000).fill(0.5))
  if (how === 'loop') outside.block(self.ref.host)
  await new Promise((resolve) => void outside.waiting.push(resolve))
}

export const plan = defineEntity('plan', {
  state: () => ({ renewals: 0 }),
  on: {
    begin: (self, how) => self.after(500, 'renew', how, { durable: true, key: how }),
    order: (self, [to, how]) => self.entity(plan, to).tell('renew', how, { reliable: true }),
    async renew(self, how) {
      const { state } = self
      await misbehave(self, how)
      state.renewals++
    },
    count: ({ state }) => state.renewals,
    peek: misbehave,
  },
  readOnly: ['peek'],
})

const slots = defineQueue('slots', { concurrency: 1 })
export const shipping = defineWorkflow('shipping', (flow, how) =>
  flow.step('book', () => misbehave(undefined, how), { queue: slots }),
)

export const app = defineApp({ name: 'plans', entities: [plan, slots, shipping] })
