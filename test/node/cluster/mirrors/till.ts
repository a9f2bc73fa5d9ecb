// Entities that number the payments they apply, one event-sourced and one with a saved state.
import { defineActor } from '../../../../index.ts'

export const keepKeysMs = 120_000

export const till = defineActor('till', {
  keepKeysMs,
  state: () => ({ count: 0 }),
  events: { paid: (state) => void state.count++ },
  on: {
    async pay(self, _amount: number) {
      await self.persist('paid')
      return self.state.count
    },
  },
})

export const savedTill = defineActor('savedTill', {
  keepKeysMs,
  durable: 'state',
  state: () => ({ count: 0 }),
  on: {
    async pay(self, _amount: number) {
      self.state.count++
      await self.save()
      return self.state.count
    },
  },
})
