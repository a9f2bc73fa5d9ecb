// Entities whose handlers leave everything that an ask can leave behind. Each has a sum, which a plain model predicts.
import { defineEntity, Fault } from 'troupe'

export const receipts: any = defineEntity('receipts', {
  state: () => ({ sum: 0 }),
  on: { note: ({ state }, amount: number) => void (state.sum += amount), sum: ({ state }) => state.sum },
})

const nested = (levels: number, value: unknown) => (levels === 0 ? value : [nested(levels - 1, value)])
export const deepLevels = 62

function handlers(add: (self: any, amount: number) => number) {
  return {
    add,
    sum: ({ state }) => state.sum,
    async slowly(self, amount) {
      await self.entity(receipts, 'all').ask('sum')
      return add(self, amount)
    },
    refuse(self, amount) {
      add(self, amount)
      throw new Fault('till-closed', 'The till is closed')
    },
    crash(self, amount) {
      add(self, amount)
      throw new TypeError('a bug')
    },
    tell(self, amount) {
      self.entity(receipts, 'all').tell('note', amount)
      return add(self, amount)
    },
    tellReliably(self, amount) {
      self.entity(receipts, 'all').tell('note', amount, { reliable: true })
      return add(self, amount)
    },
    /** The tell comes from code that the handler leaves behind. */
    tellLate(self, amount) {
      void (async () => {
        for (let ticks = 0; ticks < 20; ticks++) await Promise.resolve()
        void [self.now(), self.uuid(), self.random(), self.metadata, self.node]
        self.entity(receipts, 'all').tell('note', amount)
        // After a restart, `self` has expired.
      })().catch(() => {})
      return add(self, amount)
    },
    soon(self, amount) {
      self.after(20, 'add', amount)
      return self.state.sum
    },
    durably(self, amount) {
      self.after(20, 'add', amount, { durable: true, key: `add ${self.state.sum} ${amount}` })
      return add(self, 1)
    },
    dated: (self, amount) => new Map([[new Date(amount), new Uint8Array([add(self, amount) % 256])]]),
    deep: (self, amount) => nested(deepLevels, add(self, amount)),
    long: (self, { amount }) => String(add(self, amount)).padEnd(20_000),
    forget: (self) => void self.forget(),
  }
}

const index = ({ sum }) => ({ sum, at: new Date(sum) })

export const till: any = defineEntity('till', {
  state: () => ({ sum: 0 }),
  index,
  readOnly: ['sum'],
  on: handlers(({ state }, amount) => (state.sum += amount)),
})

export const ledger: any = defineEntity('ledger', {
  state: () => ({ sum: 0 }),
  index,
  readOnly: ['sum'],
  snapshots: { every: 3 },
  events: { added: (state, amount: number) => void (state.sum += amount) },
  on: handlers((self, amount) => (void self.persist('added', amount), self.state.sum)),
})

export const deepReply = (sum: number) => nested(deepLevels, sum)
