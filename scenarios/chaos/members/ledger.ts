// A durable root that pays others with reliable messages and records the payments it sent and received.
import { defineActor } from 'troupe'
import type { Ref } from 'troupe'

export interface Payment {
  readonly id: string
  readonly to: Ref
}

interface Paid {
  readonly id: string
  readonly to: string
}

/** Both lists are in commit order. */
export interface PaymentLog {
  readonly sent: readonly Paid[]
  readonly taken: readonly string[]
}

export const ledger = defineActor('chaos-ledger', {
  state: () => ({ sent: [] as Paid[], taken: [] as string[] }),
  events: {
    paid(state, payment: Paid) {
      state.sent.push(payment)
    },
    taken(state, id: string) {
      state.taken.push(id)
    },
  },
  on: {
    /** The reply acknowledges that the payment is durable and will be delivered. */
    async pay(self, { id, to }: Payment) {
      to.tell('take', id, { reliable: true })
      await self.persist('paid', { id, to: to.path })
    },
    take: (self, id: string) => self.persist('taken', id),
    letters: ({ state }): PaymentLog => ({ sent: [...state.sent], taken: [...state.taken] }),
  },
})
