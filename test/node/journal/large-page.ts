// An entity that stores a text of any size with each edit.
import { defineEntity } from '../../../index.ts'

export const page = defineEntity('page', {
  state: () => ({ text: '', edits: 0 }),
  on: {
    edit({ state }, length: number) {
      state.text = 'x'.repeat(length)
      return ++state.edits
    },
    echo: ({ state }, length: number) => String(++state.edits).repeat(length),
  },
})
