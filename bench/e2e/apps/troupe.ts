// An account and a three-step order on Troupe, written as the guides suggest.
import { defineApp, defineCommand, defineEntity, defineWorkflow, param, workflowResult } from 'troupe'
import { z } from 'zod'
import { customer, smallBank } from './troupe-bank.ts'

const balance = { state: (owner: string) => ({ owner, balance: 0 }), accepts: { deposit: z.int() } }

export const account = defineEntity('account', {
  ...balance,
  on: {
    deposit: ({ state }, amount: number) => (state.balance += amount),
    balance: ({ state }) => state.balance,
  },
})

export const indexed = defineEntity('indexed', {
  ...balance,
  index: (state) => state,
  on: {
    deposit: ({ state }, amount: number) => (state.balance += amount),
    balance: ({ state }) => state.balance,
  },
})

export const order = defineWorkflow('order', async (flow, input: number) => {
  const reserved = await flow.step('reserve', () => input + 1)
  const charged = await flow.step('charge', () => reserved * 2)
  return await flow.step('ship', () => charged + 3)
})

const run = defineCommand({
  name: 'order run',
  summary: 'Run an order to its end.',
  role: 'user',
  risk: 'low',
  parameters: { id: param.text('order ID'), input: param.number('its input') },
  async run({ id, input }, { node }) {
    const ref = node.entity(order, id)
    await ref.ask('start', input)
    return await workflowResult(ref)
  },
})

const rule = { role: 'user', messages: ['deposit', 'balance'] }

export const app = defineApp({
  name: 'bank',
  entities: [account, indexed, order, customer],
  commands: [run, smallBank],
  roles: { customer: { summary: 'has accounts' } },
  access: {
    account: { ...rule, allows: ({ caller }) => caller.attributes?.['name'] === 'ada' },
    indexed: { ...rule, query: true },
  },
})
