// Actors that use the whole handler API. They report to a ref, so the same tests run across threads and nodes.
import { defineActor, Fault } from '../../../index.ts'

const aborted = (signal) =>
  new Promise((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(new DOMException('aborted', 'AbortError')))
  })
const note = (self, text) => self.lookup('recorder').tell('add', text)
const number = {
  '~standard': {
    version: 1,
    vendor: 'test',
    validate: (value) => (typeof value === 'number' ? { value } : { issues: [{ message: 'not a number' }] }),
  },
}

export const recorder = defineActor('recorder', {
  state: () => [],
  on: { add: (self, text) => void self.state.push(text), all: (self) => [...self.state] },
})

async function* count(self, to) {
  try {
    for (let item = 1; item <= to; item++) {
      self.resources.meter.produced = item
      yield item
    }
  } finally {
    note(self, 'count ended')
  }
}

async function hang(self) {
  note(self, 'hanging')
  try {
    await aborted(self.signal)
  } finally {
    note(self, 'aborted')
  }
}

export const cart = defineActor('cart', {
  state: (key) => key,
  resources: { meter: () => ({ produced: 0 }) },
  on: { key: (self) => self.state, metadata: (self) => self.metadata, count, hang },
})

export const worker = defineActor('worker', {
  state: () => ({ waiting: '', sum: 0 }),
  resources: { meter: () => ({ produced: 0 }) },
  on: {
    count,
    feed: count,
    hang,
    hangReadOnly: hang,
    async *broken() {
      yield 1
      yield 2
      throw new Fault('feed-broken', 'Cannot continue', { hint: 'Retry.' })
    },
    produced: (self) => self.resources.meter.produced,
    add: (self, amount: number) => (self.state.sum += amount),
    crash() {
      throw new Error('bug')
    },
    askCart: async (self, { key, name }) => await self.entity(cart, key).ask(name),
    relay: (self, { name, payload }) => self.forward(self.entity(cart, 'relayed'), name, payload),
    wait(self) {
      note(self, 'waiting')
      return (self.state.waiting = self.defer())
    },
    answer: (self, value) => self.reply(self.state.waiting, value),
    compute(self, mode) {
      const log = self.lookup('recorder')
      const run = async (signal) => {
        if (mode === 'throw') throw new Error('bug')
        if (mode !== 'hang') return self.metadata.user
        log.tell('add', 'hanging')
        return await aborted(signal).finally(() => log.tell('add', 'aborted'))
      }
      self.task(run, { key: 'job', done: 'done', failed: 'failed', context: self.defer() })
    },
    done: (self, { value, context }) => self.reply(context, [value, self.metadata.user]),
    failed: (self, { fault, context }) => self.reject(context, fault),
    spawn: (self, options) => self.node.spawn(cart, options, 'spawned'),
    startPlaced: (self) => self.start(cart, { name: 'placed', place: 'anywhere' }, 'placed'),
    admin: (self, [method, ...args]) => self.node.admin[method](...args),
    groups: (self, [method, ...args]) => self.node.groups[method](...args),
    subscribe: (self, subscription) => self.subscribe(subscription, 'notice'),
    notice: (self, { kind, path, node, ref, isIn }) =>
      note(self, `${kind ?? isIn} ${path ?? node ?? ref.path}`),
    move: (self, to) => self.move(to),
  },
  readOnly: ['produced', 'feed', 'hangReadOnly'],
  accepts: { add: number },
})

export const store = defineActor('store', {
  state: () => ({ users: [] }),
  events: { visited: (state, user) => void state.users.push(user) },
  resources: {
    async db(self) {
      const log = self.lookup('recorder')
      await log.ask('add', 'open')
      return { query: () => 'row', close: () => log.ask('add', 'close') }
    },
  },
  on: {
    query: (self) => self.resources.db.query(),
    visit: (self) => self.persist('visited', `${self.metadata.user} ${self.metadata.role}`),
    visitReliably: (self) => self.ref.tell('visit', undefined, { reliable: true }),
    peek: (self) => self.persist('visited', 'reader'),
    users: (self) => [...self.state.users],
  },
  readOnly: ['peek'],
  interceptors: [
    ({ name, metadata }, next) => {
      if (name !== 'visit' || metadata.user !== undefined) return next({ metadata: { role: 'guest' } })
      throw new Fault('user-missing', 'Cannot visit', { hint: 'Sign in.' })
    },
  ],
  stopping: (self) => note(self, `stopping ${self.resources.db.query()}`),
})

export const leaky = defineActor('leaky', {
  state: () => false,
  on: {
    leakAndCrash(self) {
      setTimeout(() => self.state, 10)
      setTimeout(() => void Promise.resolve().then(() => self.now()), 10)
      setTimeout(() => self.ref.tell('done'), 30)
      throw new Error('bug')
    },
    done: (self) => (self.state = true),
    isDone: (self) => self.state,
  },
})
