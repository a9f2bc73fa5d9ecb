// A durable actor with a register and a message log, used to detect loss, duplication and reordering after crashes.
import { defineActor } from 'troupe'
import { seen } from '../run-recorder.ts'
import type { Ref } from 'troupe'

interface Sent {
  readonly id: string
  readonly to: string
}

/** Sent and received reliable messages, in order. */
export interface MessageLog {
  readonly sent: readonly Sent[]
  readonly taken: readonly string[]
}

/** Failure probability by message id prefix. */
const failures: Readonly<Record<string, number>> = { sour: 0.5, poison: 1 }

export const durableActor = defineActor('keeper', {
  state: () => ({ value: 0, sent: [] as Sent[], taken: [] as string[] }),
  events: {
    set(state, value: number) {
      state.value = value
    },
    sent(state, letter: Sent) {
      state.sent.push(letter)
    },
    took(state, id: string) {
      state.taken.push(id)
    },
  },
  triesMax: 3,
  snapshots: { every: 20 },
  child: { restart: 'permanent', backoff: { minMs: 50, maxMs: 1_000 } },
  on: {
    read: (self) => self.state.value,
    async write(self, value: number) {
      await self.persist('set', value)
    },
    async swap(self, [from, to]: readonly [number, number]) {
      if (self.state.value !== from) return false
      await self.persist('set', to)
      return true
    },
    /** The messages and the `sent` events are committed in one record. */
    async send(self, [ids, to]: readonly [readonly string[], Ref]) {
      for (const id of ids) to.tell('take', id, { reliable: true })
      await self.persistAll(ids.map((id) => ['sent', { id, to: to.path }]))
    },
    take(self, id: string) {
      if (self.random() >= (failures[id.split(' ')[0] ?? ''] ?? 0)) return self.persist('took', id)
      self.log.debug(seen, { type: 'stumbled', id })
      throw new TypeError('injected handler failure')
    },
    letters: (self): MessageLog => ({ sent: self.state.sent, taken: self.state.taken }),
  },
})

// Only reliable messages get those attempts. A plain write that was repeated would break the register's history.
Object.assign(durableActor, { triesMax: 1 })
