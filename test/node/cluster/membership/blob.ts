// An entity that stores whatever it is sent.
import { defineEntity } from 'troupe'

export const blob = defineEntity('blob', {
  state: () => ({ text: '' }),
  on: { put: ({ state }, text: string) => void (state.text = text) },
})
