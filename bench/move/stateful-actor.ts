// An actor with a configurable state size.
import { sampleState } from '../threads/sample-state.ts'
import { defineActor } from 'troupe'
import type { Entry } from '../threads/sample-state.ts'

interface Load {
  entries: (Entry | Uint8Array)[]
}

/** Larger states use binary data, because small records would exceed a payload's limit on values. */
const recordBytesMax = 1_048_576
const pieceBytes = 65_536

function pieces(count: number): Uint8Array[] {
  return Array.from({ length: count }, (_, index) => new Uint8Array(pieceBytes).fill(index))
}

export const statefulActor = defineActor('porter', {
  state: (): Load => ({ entries: [] }),
  on: {
    carry(self, bytes: number) {
      self.state.entries = bytes <= recordBytesMax ? sampleState(bytes) : pieces(bytes / pieceBytes)
      return self.state.entries.length
    },
    /** The entry count shows whether the state is intact. */
    call: (self) => self.state.entries.length,
  },
})
