// An entity that reports the id of each attempt, and then fails, so that the message is not recorded.
import { defineApp, defineEntity, Fault } from 'troupe'

const register = defineEntity('register', {
  state: () => ({ ids: [] }),
  on: { add: ({ state }, id) => state.ids.push(id) },
})

export const user = defineEntity('user', {
  state: () => ({}),
  on: {
    async reset(self) {
      const id = self.uuid()
      const count = await self.entity(register, 'all').ask('add', id)
      throw new Fault('mail-unavailable', `${id} ${count}`, { details: { isTransient: true } })
    },
  },
})

export const app = defineApp({ name: 'ids', entities: [user, register] })

export const apps = [import.meta.filename]

/** The id, and how many ids the register has. */
export const attempt = (ref): Promise<string> =>
  ref.ask('reset', undefined, { idempotencyKey: 'one' }).catch(({ message }) => message)
