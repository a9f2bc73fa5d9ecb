// An actor that records its messages and its stop.
import { defineActor } from 'troupe'

export const desk = { wait: (_ms) => Promise.resolve(), record: (_what, _node) => {} }

export const clerk = defineActor('clerk', {
  state: () => ({ filed: [] }),
  stopping: (self) => desk.record('stop', self.node.name),
  on: {
    wait: (_self, ms) => desk.wait(ms),
    file(self, number) {
      self.state.filed.push(number)
      desk.record(number, self.node.name)
    },
    filed: (self) => self.state.filed,
  },
})
