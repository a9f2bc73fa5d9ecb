// An app with declared roots and peer methods.
import { defineActor, defineApp } from 'troupe'

export const list = defineActor('list', {
  state: () => ({ ids: [] as number[] }),
  events: { added: (state, id: number) => void state.ids.push(id) },
  on: {
    add: (self, id: number) => self.persist('added', id),
    get: (self) => self.state.ids,
    fail() {
      throw new Error('broken')
    },
  },
})

export const app = defineApp({
  name: 'roots',
  singletons: { shared: list },
  perNode: { own: list },
  start({ peers }) {
    peers.provide('echo', (value) => value)
    peers.provide('fail', () => Promise.reject(new Error('no disk')))
  },
})
