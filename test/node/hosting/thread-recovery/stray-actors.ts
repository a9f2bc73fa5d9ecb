// Actors that leave rejections behind or end their thread, and a neighbour that must not notice.
import { defineActor, defineWorkflow, Fault } from '../../../../index.ts'

const fail = () => Promise.reject(new Error('stray'))

export const room = defineActor('room', {
  state: () => ({ count: 0 }),
  on: { join: (self) => ++self.state.count },
})

const starts = new Map<string, number>()

export const careless = defineActor('careless', {
  state: () => ({ count: 0, restarts: 0 }),
  started({ path, state }) {
    state.restarts = starts.get(path) ?? 0
    starts.set(path, state.restarts + 1)
  },
  down: () => void setImmediate(() => JSON.parse('{')),
  on: {
    count: (self) => ++self.state.count,
    restarts: (self) => self.state.restarts,
    rejectAsync: async () => void fail(),
    rejectSync: () => void fail(),
    throwLater: async () => {
      setImmediate(() => {
        throw new Error('fatal')
      })
    },
    throwLaterSync: () => void setImmediate(() => JSON.parse('{')),
    crash: () => JSON.parse('{'),
    async throwThrice() {
      for (let index = 0; index < 3; index++) setImmediate(() => JSON.parse('{'))
      await new Promise(() => {})
    },
    async rejectAndWait() {
      void fail()
      await new Promise(setImmediate)
    },
    askCarelessly: (_, other) => void other.ask('refuse'),
    refuse() {
      throw new Fault('sold-out', 'Sold out')
    },
    throwOnAbort: (self) => self.signal.addEventListener('abort', () => JSON.parse('{')),
    throwAfterRestart(self) {
      self.ref.tell('crash')
      self.ref.tell('throwLaterSync')
      self.ref.tell('count')
    },
    throwAfterDown(self) {
      const child = self.spawn(room)
      self.watch(child)
      child.stop()
    },
    awaitThrow: async () =>
      await new Promise(() => {
        setImmediate(() => JSON.parse('{'))
      }),
    async stopAndThrow(self) {
      self.stop()
      setTimeout(() => JSON.parse('{'), 200)
    },
    spin() {
      for (;;);
    },
    exit: () => process.exit(3),
  },
})

export const trip = defineWorkflow('trip', async (flow) => {
  const book = async () =>
    await flow.step('hotel', () => (void fail(), fail()), { retry: { attemptsMax: 1 } })
  const hotel = book()
  await flow.sleep('wait', 200)
  return await hotel.catch(() => 'no hotel')
})
