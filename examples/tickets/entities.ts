// The shop's data: organizations, their seats, and each user's store credit.
import { defineEntity, Fault } from 'troupe'
import { z } from 'zod'

export const seatPrice = 20
export const seatLabels = z
  .array(z.string().regex(/^[A-H][0-9]$/))
  .min(1)
  .max(8)
  .refine((labels) => new Set(labels).size === labels.length, 'A seat is named twice')

export const org = defineEntity('org', {
  /** The first member is the owner. */
  state: () => ({ members: [] as string[] }),
  view: ({ members }, viewer) => ({ members, seatPrice, me: viewer.id }),
  index: ({ members }) => ({ members }),
  indexVersion: 1,
  accepts: { invite: z.string().min(1).max(100), remove: z.string() },
  on: {
    found({ state, metadata }) {
      if (state.members.length > 0) throw new Fault('org-taken', 'This name is taken')
      state.members = [metadata['caller'] ?? 'admin']
    },
    invite({ state }, user: string) {
      if (!state.members.includes(user)) state.members.push(user)
    },
    remove({ state }, user: string) {
      state.members = state.members.filter((member, index) => index === 0 || member !== user)
    },
  },
})

/** Its key is `ORG/LABEL`. */
export const seat = defineEntity('seat', {
  state: () => ({ order: '', holder: '' }),
  columns: {},
  index: (state) => (state.order === '' ? undefined : state),
  indexVersion: 1,
  on: {
    hold({ state, metadata }, order: string) {
      if (state.order !== '') throw new Fault('seat-taken', 'Somebody else has this seat')
      state.order = order
      state.holder = metadata['caller'] ?? 'admin'
    },
    release({ state }, order: string) {
      if (state.order !== order) throw new Fault('seat-conflict', 'The order no longer has this seat')
      state.order = state.holder = ''
    },
  },
})

/** All organizations share it, so credit from one pays in another. */
export const wallet = defineEntity('wallet', {
  state: () => ({ credit: 0 }),
  columns: {},
  view: (state) => state,
  index: (state) => state,
  indexVersion: 1,
  on: {
    deposit: ({ state }, amount: number) => (state.credit += amount),
    /** Returns how much of the amount the credit covers. */
    spend({ state }, amount: number) {
      const spent = Math.min(amount, state.credit)
      state.credit -= spent
      return spent
    },
  },
})
