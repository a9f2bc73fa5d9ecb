// Orders whose charge ends without a known outcome, in the way that their input names.
import { defineApp, defineEntity, defineWorkflow, Fault } from 'troupe'
import { z } from 'zod'

export function decisionsApp() {
  const bank = { isDown: true, effects: [] as string[], keys: new Map<string, string>() }
  const note = (text: string) => void bank.effects.push(text)
  const order = defineWorkflow('order', async (flow, how: string) => {
    const release = () => {
      if (how === 'kept') throw new Fault('shelf-locked', 'The shelf is locked')
      note(`release ${flow.id}`)
    }
    await flow.step('reserve', () => 'shelf', { compensate: release, compensationRetry: { attemptsMax: 1 } })
    if (how === 'wait') await flow.waitFor('paid')
    const charge = ({ idempotencyKey }) => {
      bank.keys.set(flow.id, idempotencyKey)
      if (!bank.isDown) return note(`charge ${flow.id}`)
      if (how === 'kept' || how === 'declined') throw new Fault('card-declined', 'Declined')
      throw how === 'bug' ? new TypeError('total is undefined') : new Error('The connection was reset')
    }
    await flow.step('charge', charge, {
      retry: { attemptsMax: 1 },
      compensate: (receipt) => note(`refund ${flow.id} ${JSON.stringify(receipt)}`),
    })
  })
  const mail = defineWorkflow('mail', (flow) =>
    flow.step('send', () => {
      if (bank.isDown) throw new Fault('mail-refused', 'Refused')
      note(`mail ${flow.id}`)
    }),
  )
  const contact = defineEntity('contact', {
    state: () => ({ values: [] as unknown[] }),
    index: ({ values }) => ({ count: values.length }),
    accepts: { phone: z.string() },
    on: {
      phone: ({ state }, value: string) => state.values.push(value),
      any: ({ state }, value: unknown) => state.values.push(value),
      refuse({ state }, value: unknown) {
        if (bank.isDown) throw new Fault('contact-frozen', 'Frozen')
        state.values.push(value)
      },
      values: ({ state }) => state.values,
    },
  })
  const entities = [order, mail, { definition: contact, idleMs: 200 }]
  return { bank, order, mail, contact, apps: [defineApp({ name: 'orders', entities })] }
}
