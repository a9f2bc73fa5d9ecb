// Version 2 of the upgrade fixtures, with a new state shape and downgrades.
import { defineActor } from 'troupe'

export const basket = defineActor('basket', {
  version: 2,
  upgrade: (state) => ({ items: Array.from({ length: (state as { count: number }).count }, () => 'old') }),
  downgrade: ({ items }) => ({ count: items.length }),
  state: () => ({ items: [] as string[] }),
  on: {
    add: (self) => self.state.items.push('new'),
    fail() {
      throw new Error('told to fail')
    },
  },
})

export const jar = defineActor('jar', {
  version: 2,
  upgrade: (state) => ({ piles: [(state as { coins: number }).coins] }),
  downgrade: ({ piles }) => ({ coins: sum(piles) }),
  state: () => ({ piles: [] as number[] }),
  events: {
    put(state, coins: number) {
      state.piles.push(coins)
    },
    doubled(state) {
      state.piles.push(...state.piles)
    },
  },
  on: {
    put: (self, coins: number) => self.persist('put', coins),
    double: (self) => self.persist('doubled'),
    coins: (self) => sum(self.state.piles),
  },
})

export const note = defineActor('note', {
  version: 2,
  upgrade: (state) => ({ parts: [(state as { text: string }).text] }),
  downgrade: ({ parts }) => ({ text: parts.join('') }),
  state: () => ({ parts: [] as string[] }),
  durable: 'state',
  on: {
    async write(self, text: string) {
      self.state.parts.push(text)
      await self.save()
    },
    text: (self) => self.state.parts.join(''),
  },
})

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, one) => all + one, 0)
}
