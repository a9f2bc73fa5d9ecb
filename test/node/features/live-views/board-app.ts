// An app with live data of each kind, and the reference model of its `board`.
import { setTimeout as sleep } from 'node:timers/promises'
import { defineActor, defineApp, defineCommand, param } from 'troupe'
import { z } from 'zod'
import { anything } from '../../../support/schemas.ts'

export interface Note {
  readonly id: number
  readonly owner: string
  readonly text: string
}

export type Change = readonly ['posted', Note] | readonly ['removed', number] | readonly ['audited', string]

export const board = defineActor('board', {
  state: (key: string) => ({ key, count: 0, notes: [] as Note[], secret: '' }),
  events: {
    posted(state, note: Note) {
      state.count++
      state.notes.push(note)
    },
    removed(state, id: number) {
      state.count++
      state.notes = state.notes.filter((note) => note.id !== id)
    },
    audited(state, secret: string) {
      state.count++
      state.secret = secret
    },
  },
  snapshots: { every: 7 },
  index: ({ count }) => ({ count }),
  view: ({ count, notes }, viewer) => ({ count, notes: notes.filter(({ owner }) => owner === viewer.id) }),
  accepts: { change: anything, late: anything },
  on: {
    change: (self, changes: readonly Change[]) => self.persistAll(changes),
    forget: (self) => self.forget(),
    async *late(_, delayMs: number) {
      yield await sleep(delayMs, 'done')
    },
  },
})

/** What `owner` sees after these changes. */
export function modelView(changes: readonly Change[], owner: string) {
  const notes = new Map<number, Note>()
  for (const [event, payload] of changes) {
    if (event === 'posted' && payload.owner === owner) notes.set(payload.id, payload)
    if (event === 'removed') notes.delete(payload)
  }
  return { count: changes.length, notes: [...notes.values()] }
}

export const draft = defineActor('draft', {
  durable: 'state',
  state: () => ({ value: null as unknown }),
  view: (state) => state.value,
  accepts: { save: anything, edit: anything },
  on: {
    async save(self, value: unknown) {
      self.state.value = value
      await self.save()
    },
    edit: (self, value: unknown) => void (self.state.value = value),
  },
})

export const revoked = new Set<string>()
export const barred = new Set<string>()

const total = defineCommand({
  name: 'board total',
  summary: 'Add one to a number.',
  role: 'user',
  parameters: { of: param.number('a number'), plus: param.optionOr(param.number('another'), 1) },
  result: z.object({ total: z.number().nonnegative() }),
  run: ({ of, plus }) => ({ total: of + plus, internal: 'hidden' }),
})

export const app = defineApp({
  name: 'boards',
  entities: [{ definition: board, idleMs: 200 }, draft],
  commands: [total],
  expose: [
    {
      path: 'board/*',
      role: 'user',
      allows: ({ id }) => !barred.has(id),
      messages: ['change', 'forget', 'late'],
      watch: true,
      events: ['posted', 'removed'],
      presence: true,
    },
    { path: 'draft/*', role: 'public', messages: ['save', 'edit'], watch: true },
    { query: 'board', role: 'user' },
  ],
})

/** The token `user:NAME:ANYTHING` is that user's. Other tokens go to the identity app. */
export const tokens = defineApp({
  name: 'tokens',
  auth: ({ node }) => {
    const { provider } = node.apps.access
    return {
      authenticate: (token) =>
        token.startsWith('user:') && !revoked.has(token)
          ? { id: token.split(':')[1]!, kind: 'user', roles: [] }
          : provider?.authenticate(token),
    }
  },
})
