// An order workflow with compensation, and the durable counters that its steps change.
import { defineActor, defineWorkflow, Fault } from 'troupe'
import type { StepContext } from 'troupe'

/** Applies each key once, as a payment provider does. */
export const tally = defineActor('tally', {
  state: () => new Map<string, number>(),
  events: {
    added(entries, { key, amount }: { key: string; amount: number }) {
      entries.set(key, amount)
    },
  },
  on: {
    add: (self, entry: { key: string; amount: number }) => self.persist('added', entry),
    total: (self) => self.state.values().reduce((sum, amount) => sum + amount, 0),
  },
})

const retry = { attemptsMax: 20, delayMs: 200, delayMsMax: 2_000 }

function add({ entity, idempotencyKey }: StepContext, name: string, amount: number): Promise<void> {
  return entity(tally, name).ask('add', { key: idempotencyKey, amount })
}

export const order = defineWorkflow('order', async (flow, price: number) => {
  await flow.step('reserve', (step) => add(step, 'reserved', 1), {
    retry,
    compensate: (_, step) => add(step, 'reserved', -1),
  })
  await flow.step('charge', (step) => add(step, 'charged', price), {
    retry,
    compensate: (_, step) => add(step, 'charged', -price),
  })
  const isApproved = await flow.waitFor<boolean>('review')
  if (!isApproved)
    throw new Fault('order-rejected', `Order ${flow.id} was rejected`, { hint: 'Place a new order.' })
  await flow.sleep('packing', 500)
  await flow.step('ship', (step) => add(step, 'shipped', 1), { retry })
})
