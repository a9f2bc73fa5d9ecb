// The definitions whose data `make-older-settings-fixture.ts` has stored. They run on 0.8.0 and on today's source.
import { defineEntity, defineWorkflow } from 'troupe'

export const holder = defineEntity('holder', { state: () => ({}), on: {} })

export const register = defineEntity('register', {
  state: () => ({ shares: new Map() }),
  on: {
    give: (self, [name, count]) => self.state.shares.set(self.entity(holder, name), count).size,
    shares: ({ state }) => state.shares,
  },
})

export const wallet = defineEntity('wallet', {
  state: () => ({ cents: 100 }),
  on: { add: ({ state }, by: number) => (state.cents += by) },
})

export const quote = defineWorkflow('quote', (flow) => flow.step('ask', () => 7))

/** Calls one child before and after a wait. */
export const order = defineWorkflow('order', async (flow) => {
  await flow.ask(wallet, flow.id, 'add', -10, { compensate: (_, { ask }) => ask(wallet, flow.id, 'add', 10) })
  const first = await flow.child(quote, `${flow.id}-quote`)
  await flow.waitFor('shipped')
  return first + (await flow.child(quote, `${flow.id}-quote`))
})

/** Its next step is named after what it has caught, so a replay that catches anything else diverges. */
export const catcher = defineWorkflow('catcher', async (flow, kind) => {
  const once = { retry: { attemptsMax: 1 } }
  const attempts = {
    delay: () => flow.sleep(-1),
    error: () => flow.step('fail', () => Promise.reject(new Error('declined')), once),
    input: () => flow.step('parse', () => decodeURIComponent('%'), once),
  }
  let outcome = 'nothing'
  try {
    await attempts[kind]()
  } catch (error) {
    outcome = `${error.code} ${error.outcome}`
  }
  await flow.step(`caught ${outcome}`, () => undefined)
  await flow.waitFor('shipped')
  return outcome
})
