// An actor whose resource a test opens. In another thread, it has none.
import { defineActor } from '../../../../index.ts'

export const openers = new Map<string, (self: any) => unknown>()

export const holder = defineActor('holder', {
  state: (opener: string) => ({ opener, closes: 0 }),
  resources: { held: (self) => openers.get(self.state.opener)?.(self) },
  on: { closed: ({ state }) => ++state.closes, closes: ({ state }) => state.closes },
})
