// A receiver that detects duplicate, reordered and missing messages, and its sender.
import { defineActor } from 'troupe'
import type { RefOf } from 'troupe'

/** Messages that a sender sends before it waits for an answer. */
const burst = 100

/** Each sender numbers its messages from 1. */
export interface Numbered {
  readonly from: string
  readonly number: number
}

export const tally = defineActor('tally', {
  state: () => ({ counted: 0, flaws: 0, last: new Map<string, number>() }),
  on: {
    count({ state }, { from, number }: Numbered) {
      if (number !== (state.last.get(from) ?? 0) + 1) state.flaws++
      state.last.set(from, number)
      state.counted++
    },
    sum: ({ state: { counted, flaws } }) => ({ counted, flaws }),
  },
})

export const sender = defineActor('sender', {
  state: (to: RefOf<typeof tally>) => ({ to, sent: 0 }),
  on: {
    /** Sends `messages` more messages and returns the total sent. */
    async send({ state, path }, messages: number) {
      const { to } = state
      for (const last = state.sent + messages; state.sent < last;) {
        to.tell('count', { from: path, number: ++state.sent })
        // Backpressure: avoid filling the receiver's mailbox.
        if (state.sent % burst === 0) await to.ask('sum')
      }
      return state.sent
    },
  },
})
