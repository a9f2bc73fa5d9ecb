// An entity whose handler blocks its thread for 10 ms, so that the capacity hardly depends on the machine.
import { defineEntity } from '../../index.ts'

const neverNotified = new Int32Array(new SharedArrayBuffer(4))

export const account = defineEntity('account', {
  state: () => ({ count: 0 }),
  on: {
    work({ state }) {
      Atomics.wait(neverNotified, 0, 0, 10)
      return ++state.count
    },
  },
})
