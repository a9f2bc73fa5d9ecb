// Version 1 of the upgrade fixtures: one volatile and two durable actors.
import { defineActor } from 'troupe'

export const basket = defineActor('basket', {
  state: () => ({ count: 0 }),
  on: {
    add: (self) => ++self.state.count,
    put: (self) => void ++self.state.count,
  },
})

export const jar = defineActor('jar', {
  state: () => ({ coins: 0 }),
  events: {
    put(state, coins: number) {
      state.coins += coins
    },
  },
  on: {
    put: (self, coins: number) => self.persist('put', coins),
    coins: (self) => self.state.coins,
  },
})

export const note = defineActor('note', {
  state: () => ({ text: '' }),
  durable: 'state',
  on: {
    async write(self, text: string) {
      self.state.text += text
      await self.save()
    },
    text: (self) => self.state.text,
  },
})
