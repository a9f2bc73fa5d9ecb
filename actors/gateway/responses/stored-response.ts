// One link of a stored conversation of the Responses API. Its data stays while a later link needs it.
import { defineActor } from 'troupe'
import type { Ref, Self } from 'troupe'

export interface Stored {
  /** Version 1 has the whole conversation as its input, and version 2 what follows `previous`. */
  readonly version: 1 | 2
  /** The path of the link before. */
  readonly previous?: string | undefined
  /** JSON text, which keeps large integers. */
  readonly input: string
  /** Empty if the input continues in the next link. A draft has the frames of its stream here. */
  readonly response: string
  readonly isDeleted?: boolean
}

interface Saved {
  readonly stored: Stored
  readonly ttlMs: number
  readonly keepsFirst?: boolean
}

export const storedResponse = defineActor('gateway-response', {
  state: (): { stored?: Stored | undefined; holders?: Set<string> } => ({}),
  events: {
    changed(state, { stored }: { stored?: Stored }) {
      state.stored = stored
    },
    appended(state, text: string) {
      state.stored &&= { ...state.stored, response: state.stored.response + text }
    },
    held: (state, path: string) => void (state.holders ??= new Set()).add(path),
    released: (state, path: string) => void state.holders?.delete(path),
    hidden(state, isDeleted: boolean) {
      state.stored &&= { ...state.stored, isDeleted }
    },
  },
  internal: true,
  on: {
    /** A link never changes, so a provider that repeats an id cannot make a cycle. */
    async save(self, { stored, ttlMs, keepsFirst }: Saved): Promise<void> {
      if (keepsFirst && self.state.stored) return
      if (self.state.holders?.size || stored.previous === self.path) return
      self.after(ttlMs, 'delete', undefined, { durable: true })
      await self.persist('changed', { stored })
      await linkAt(self, stored.previous)?.ask('hold', self.path, { retry: true })
    },
    /** Extends a draft, unless it has been deleted. */
    async append(self, text: string): Promise<void> {
      if (self.state.stored) await self.persist('appended', text)
    },
    get: ({ state }): Stored | undefined => state.stored,
    async hold(self, path: string): Promise<void> {
      if (self.state.stored) await self.persist('held', path)
    },
    async release(self, path: string): Promise<void> {
      const { stored } = self.state
      if (stored === undefined) return
      if (stored.isDeleted || stored.response === '') self.after(0, 'delete', undefined, { durable: true })
      await self.persist('released', path)
    },
    async delete(self): Promise<void> {
      const { stored, holders } = self.state
      if (holders?.size) return self.persist('hidden', true)
      await linkAt(self, stored?.previous)?.ask('release', self.path, { retry: true })
      if (stored) await self.persist('changed', {})
      await self.forget()
    },
  },
})

type Link = Ref<{ get(): Stored | undefined; hold(path: string): void; release(path: string): void }>

export function linkAt(host: Pick<Self, 'entity'>, path: string | undefined): Link | undefined {
  return path === undefined ? undefined : host.entity(storedResponse, path.slice(path.indexOf('/') + 1))
}
