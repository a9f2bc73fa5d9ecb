// An actor that puts a text into everything it can store.
import { defineActor } from '../../../../index.ts'

export const profile = defineActor('profile', {
  state: () => ({ notes: [] as string[] }),
  snapshots: { every: 10 },
  tags: (_, text) => [String(text)],
  events: { noted: (state, text: string) => void state.notes.push(text) },
  on: {
    async note(self, text: string) {
      self.after(86_400_000, 'note', text, { key: 'reminder', durable: true })
      await self.persist('noted', text)
      return text
    },
    notes: (self) => [...self.state.notes],
  },
})

/** Writes enough for snapshots and for archived idempotency keys. */
export async function fill(ref, text: string, count = 40) {
  for (let index = 0; index < count; index++)
    await ref.ask('note', text, { idempotencyKey: `${text} ${index}`, timeoutMs: 60_000 })
}
