// A minimal counter actor that can be made to crash.
import { defineActor, Fault } from 'troupe'

export const counter = defineActor('counter', {
  state: () => ({ count: 0 }),
  on: {
    /** Adds to the count; by one unless told otherwise. */
    increment(self, by: number = 1) {
      if (typeof by !== 'number') {
        throw new Fault(
          'number-expected',
          `Cannot increment by ${JSON.stringify(by)}: that is not a number`,
          {
            hint: 'Send a number, or nothing for 1.',
          },
        )
      }
      self.state.count += by
    },
    value(self) {
      return self.state.count
    },
    /** Simulates a bug. The supervisor restarts the counter from zero. */
    crash() {
      throw new Error('the counter was told to crash')
    },
  },
})
