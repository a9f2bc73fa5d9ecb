// Accounts with a saved state that pay by reliable message or in a transaction, a tally with events, and nested runs.
import { defineApp, defineCommand, defineEntity, defineWorkflow, param } from 'troupe'
import type { Ref } from 'troupe'

export const account = defineEntity('account', {
  state: () => ({ balance: 100, note: '', sent: [] as number[], received: [] as number[] }),
  on: {
    get: ({ state }) => structuredClone(state),
    note: ({ state }, note: string) => void (state.note = note),
    withdraw({ state }, { id, to }: { id: number; to?: Ref }) {
      state.balance--
      state.sent.push(id)
      to?.tell('deposit', id, { reliable: true })
    },
    deposit({ state }, id: number) {
      state.balance++
      state.received.push(id)
    },
  },
})

export const tally = defineEntity('tally', {
  state: () => ({ sum: 0 }),
  events: { added: (state, amount: number) => void (state.sum += amount) },
  index: ({ sum }) => ({ sum }),
  view: ({ sum }) => sum,
  on: {
    add: (self, amount: number) => self.persist('added', amount),
    sum: ({ state }) => state.sum,
    history: (self) => self.history({}),
  },
})

export const leaf = defineWorkflow('leaf', async (_flow, text: string) => text)
export const branch = defineWorkflow('branch', (flow, text: string) => flow.child(leaf, 'own leaf', text))
export const tree = defineWorkflow('tree', async (flow, text: string) => {
  await flow.child(leaf, 'shared', 'public')
  return await flow.child(branch, 'own', text)
})

export const plan = defineWorkflow('plan', async (flow, [text, ...rest]: string[]) => {
  await flow.child(leaf, `${flow.id}-${rest.length}`, text!)
  return rest.length > 0 ? flow.continueAsNew(rest) : 'done'
})

export const accountCount = 12

const transfer = defineCommand({
  name: 'bank transfer',
  summary: 'Move one unit between the accounts that the id selects.',
  role: 'operate',
  parameters: { id: param.count('id', { min: 0, max: 1e9 }) },
  async run({ id }, { node }) {
    const from = node.entity(account, `a${id % accountCount}`)
    const to = node.entity(account, `a${(id + 1 + (id % 7)) % accountCount}`)
    if (id % 5 < 3) return await from.ask('withdraw', { id, to: to as unknown as Ref }, { retry: true })
    await node.transact(
      [from, to],
      async (a, b) => {
        await a.ask('withdraw', { id })
        await b.ask('deposit', id)
      },
      { retry: true },
    )
  },
})

export const app = defineApp({
  name: 'bank',
  entities: [account, tally, leaf, branch, tree, plan],
  commands: [transfer],
  async erase({ path }, { node }) {
    const copy = node.entity(account, 'copy')
    const hasCopy = (await copy.ask('get', undefined, { retry: true })).note === path
    if (hasCopy) await copy.ask('note', '')
    return hasCopy
  },
  access: { tally: { role: 'user', watch: true, events: ['added'] } },
})
