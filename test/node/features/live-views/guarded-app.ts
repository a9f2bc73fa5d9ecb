// An entity whose access rule asks that entity. Its key names the handler that the rule asks.
import { defineApp, defineEntity, Fault } from 'troupe'

export const time = { sleep: async (_ms: number) => {} }

export const job = defineEntity('job', {
  state: () => ({ members: ['ada', 'bo'], done: 0, visits: 0, note: '' }),
  view: ({ done, visits, note }) => ({ done, visits, note }),
  readOnly: ['reads'],
  on: {
    asks: ({ state }, id) => state.members.includes(id),
    reads: ({ state }, id) => state.members.includes(id),
    writes: ({ state }, id) => (state.visits++, state.members.includes(id)),
    async step({ state }) {
      await time.sleep(400)
      state.done++
    },
    kick: ({ state }, id) => void (state.members = state.members.filter((member) => member !== id)),
    write: ({ state }, note) => void (state.note = note),
    visits: ({ state }) => state.visits,
    refuse() {
      throw new Fault('ticket-exists', 'There is a ticket "TypeError: no cart"')
    },
  },
})

export const app = defineApp({
  name: 'jobs',
  entities: [job],
  access: {
    job: {
      role: 'user',
      watch: true,
      allows: ({ caller, key, entity }) => entity(job, key).ask(key, caller.id),
    },
  },
})
