// Actors for the tests of commands on actors that move.
import { defineActor } from 'troupe'

export const rover = defineActor('rover', {
  moves: 'anywhere',
  state: () => ({ steps: [] }),
  on: {
    step: ({ state }, number) => state.steps.push(number),
    steps: ({ state }) => state.steps,
    ping: () => 'pong',
    crash() {
      throw new Error('broken')
    },
  },
})

/** Unlike a rover, it is not open to untrusted nodes. */
export const vault = defineActor('vault', {
  state: () => ({ steps: [] }),
  on: { step: ({ state }, number) => state.steps.push(number), steps: ({ state }) => state.steps },
})

export const convoy = defineActor('convoy', {
  moves: 'anywhere',
  started: (self) => void self.spawn(rover, 'trailer'),
  on: {},
})
