// Actors and pages for the inspector and telemetry tests.
import { defineActor, defineApp } from 'troupe'

export const notes = defineActor('notes', {
  state: (owner: string) => ({ owner, texts: [] as unknown[] }),
  events: { added: (state, text: unknown) => void state.texts.push(text) },
  on: {
    async add(self, text: unknown) {
      await self.persist('added', text)
      return self.state.texts.length
    },
    crash(_self, text: string) {
      throw new TypeError(text)
    },
  },
})

export const relay = defineActor('relay', {
  on: {
    /** Asks the next actor of a route, and fails at the step `fail`. */
    async pass(self, [next, ...rest]: string[]): Promise<unknown> {
      if (next === 'fail') throw new RangeError('told to fail')
      return next === undefined ? 'done' : await self.lookup<any>(next).ask('pass', rest)
    },
    grow(self, count: number): void {
      for (let index = 0; index < count; index++) self.spawn(leaf, `leaf${index}`)
    },
  },
})

const leaf = defineActor('leaf', { on: {} })
const module = new URL('./widgets-page.js', import.meta.url)

export const app = defineApp({
  name: 'fixture',
  actors: [relay, leaf],
  entities: [notes],
  pages: [
    { id: 'widgets', title: 'Widgets', role: 'public', module },
    { id: 'private', title: 'Private', role: 'admin', module },
  ],
})
