// An actor that receives large payloads and replies with their size.
import { defineActor } from 'troupe'

export const hold = defineActor('hold', {
  on: {
    take(_self, cargo: Uint8Array) {
      return cargo.byteLength
    },
  },
})
