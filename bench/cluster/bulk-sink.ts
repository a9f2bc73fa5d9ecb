// An actor that receives large payloads and replies with their size.
import { defineActor } from 'troupe'

export const bulkSink = defineActor('hold', {
  on: {
    take(_self, payload: Uint8Array) {
      return payload.byteLength
    },
  },
})
