// An app with a slow handler. Its second release adds a handler.
import { defineApp, defineEntity } from 'troupe'

export const bakery = { wait: (_ms) => Promise.resolve() }

export function bakeryApp(...stampNames) {
  const stamps = Object.fromEntries(stampNames.map((name) => [name, ({ state }) => ++state.stamps]))
  const card = defineEntity('card', { state: () => ({ stamps: 0 }), on: stamps })
  const oven = defineEntity('oven', { state: () => ({}), on: { bake: (_, ms) => bakery.wait(ms) } })
  return defineApp({ name: 'bakery', entities: [card, oven] })
}
