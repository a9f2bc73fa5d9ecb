// An app with slow handlers and steps. Its releases add a handler, or raise the cards' version.
import { defineApp, defineEntity, defineWorkflow } from 'troupe'

export const bakery = { wait: (_ms) => Promise.resolve(), steps: [] }

export function bakeryApp(stampNames, cardOptions = {}) {
  const stamps = Object.fromEntries(stampNames.map((name) => [name, ({ state }) => ++state.stamps]))
  const card = defineEntity('card', { state: () => ({ stamps: 0 }), ...cardOptions, on: stamps })
  const oven = defineEntity('oven', { state: () => ({}), on: { bake: (_, ms) => bakery.wait(ms) } })
  const order = defineWorkflow('order', (flow) =>
    flow.step('knead', async () => {
      bakery.steps.push(flow.id)
      await bakery.wait(6_000)
    }),
  )
  return defineApp({ name: 'bakery', entities: [card, oven, order] })
}
