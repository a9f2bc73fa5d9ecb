// Test actors that hang.
import { defineActor } from 'troupe'

export const sleeper = defineActor('sleeper', {
  on: { sleep: () => new Promise<void>(() => undefined) },
})

export const restless = defineActor('restless', {
  started: () => new Promise<void>(() => undefined),
  on: {},
})
