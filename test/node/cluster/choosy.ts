// An actor whose start fails unless the test enables it.
import { defineActor } from 'troupe'

export const mood = { isReady: true }

export const choosy = defineActor('choosy', {
  state() {
    if (!mood.isReady) throw new Error('not in the mood')
    return null
  },
  on: { isHere: () => true },
})
