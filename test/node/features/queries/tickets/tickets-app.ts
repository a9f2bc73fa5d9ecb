// Releases of an entity whose every field follows from its key and its number of changes.
import { defineApp, defineEntity } from 'troupe'

/** Lists and words change at every third write, so that the other writes keep their items. */
export const fieldsOf = ({ id, n }) => ({
  id,
  n,
  team: id % 7,
  members: ['all', `m${Math.floor(n / 3) % 3}`],
})
export const addedOf = ({ id, n }) => ({ score: (id + n) % 5 })

export const releases = {
  first: { index: fieldsOf, orders: [['members', 'id']] },
  added: {
    index: (state) => ({ ...fieldsOf(state), ...addedOf(state) }),
    orders: [
      ['team', 'n'],
      ['members', 'id'],
    ],
  },
}

/** Like `added`, with a bug that shows for one ticket. */
export const throwing = {
  ...releases.added,
  index(state) {
    if (state.id === 20) throw new Error('no score')
    return releases.added.index(state)
  },
}

/** What queries return under `throwing`. */
export const keptFieldsOf = (state) => (state.id === 20 ? fieldsOf(state) : releases.added.index(state))

export function ticketOf(options): any {
  return defineEntity('ticket', {
    state: () => ({ id: 0, n: 0 }),
    search: ({ n }) => `every w${Math.floor(n / 3) % 3}`,
    indexVersion: 1,
    on: { set: (self, next: { id: number; n: number }) => void (self.state = next) },
    ...options,
  })
}

export const appOf = (options) => defineApp({ name: 'tickets', entities: [ticketOf(options)] })
