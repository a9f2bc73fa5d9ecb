// An entity that a shard handoff must wait for: its timer prevents passivation, and its `stopping` hook takes time.
import { defineActor } from 'troupe'
import { invariant } from '../../../runtime/base/invariant.ts'
import { LocalRef } from '../../../runtime/messaging/ref.ts'
import { pause } from '../../../runtime/time/pause.ts'

/** Longer than a council decision on the slowest network. */
const stopMs = 400
const awakeMs = 5_000

export const slowEntity = defineActor('slow', {
  on: {
    wake: (self) => self.after(awakeMs, 'rest'),
    rest() {},
  },
  async stopping({ ref }) {
    invariant(ref instanceof LocalRef, 'An actor has no local ref to itself')
    await pause(ref.host.clock, stopMs)
  },
})
