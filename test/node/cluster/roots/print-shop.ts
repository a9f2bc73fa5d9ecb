// An app with slow handlers and slow workflow steps, which records what ran.
import { defineApp, defineEntity, defineWorkflow } from 'troupe'

export const shop = { wait: (_ms) => Promise.resolve(), steps: [] }

export const poster = defineEntity('poster', {
  state: () => ({ marks: [] }),
  readOnly: ['preview'],
  on: {
    async render(self, ms) {
      await shop.wait(ms)
      return self.node.name
    },
    async *narrate(self, ms) {
      yield 'first'
      await shop.wait(ms)
      yield 'last'
    },
    async preview(self, ms) {
      await shop.wait(ms)
      return self.node.name
    },
    dry: (self, ms) => void self.task(() => shop.wait(ms), { done: 'dried', failed: 'smudged' }),
    dried: ({ state }) => void state.marks.push('dried'),
    smudged: ({ state }) => void state.marks.push('smudged'),
    mark: ({ state }, mark) => void state.marks.push(mark),
    relay: (self, { key, mark }) => self.entity(poster, key).tell('mark', mark),
    marks: ({ state }) => [...state.marks],
  },
})

export const order = defineWorkflow('order', async (flow, key) => {
  for (let step = 0; step < 4; step++)
    await flow.step(`print ${step}`, async () => {
      shop.steps.push(`${key} ${step}`)
      await shop.wait(9_000)
    })
  return key
})

export const app = defineApp({ name: 'prints', entities: [poster, order] })
