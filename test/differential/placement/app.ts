// The definitions that the conformance programs use. Worker threads and other nodes load this file.
import {
  defineActor,
  defineApp,
  defineCron,
  defineEntity,
  definePool,
  defineRead,
  defineSupervisor,
  defineTypedActor,
  defineWorkflow,
  Fault,
  topic,
} from 'troupe'
import { loadScript } from 'troupe/sandbox'
import { z } from 'zod'
import { describeValue, generateValue, seededRandom } from '../values.ts'

class Money {
  cents = 5
}
class SoldOut extends Fault {
  left = 3
}
class DatabaseError extends Error {
  name = 'DatabaseError'
  code = '23505'
  status = 409
}

export const unsendable = {
  'half an emoji': () => 'a😀'.slice(0, 2),
  'a list with a hole': () => Object.assign([1], { 2: 3 }),
  'a class instance': () => ({ price: new Money() }),
  'an Error': () => ({ reason: new Error('no') }),
  'a function': () => ({ call: String }),
}
const errors = {
  subclass: () => new SoldOut('sold-out', 'Sold out'),
  library: () => new DatabaseError('duplicate'),
  cause: () => new Fault('no-way', 'No', { cause: new DatabaseError('duplicate') }),
  cut: () => new Fault('no-way', 'a😀'.slice(0, 2), { details: { text: 'a😀'.slice(0, 2) } }),
}
export const partsOf = (fault) =>
  [
    fault.constructor.name,
    fault.code,
    fault.left,
    fault.cause?.constructor.name,
    fault.cause?.code,
    fault.cause?.status,
  ]
    .filter(Boolean)
    .join(' ')
export const generated = ({ seed, size }) => generateValue(seededRandom(seed), size, true)

/** Changes each object once for each time that it occurs, which shows whether it is one object. */
export function mark(value) {
  if (typeof value !== 'object' || value === null || value instanceof Date || ArrayBuffer.isView(value))
    return
  const isCollection = Symbol.iterator in value
  for (const member of isCollection ? value.values() : Object.values(value)) mark(member)
  if (!isCollection) value.marks = (value.marks ?? 0) + 1
}

const state = () => ({ value: undefined, log: [], refs: new Set() })
const accepts = { pay: z.object({ amount: z.number().transform((euros) => euros * 100) }) }
const common = {
  describe: (_, value) => describeValue(value),
  generate: (_, order) => generated(order),
  unsendable: (self, kind) => (self.state.log.push(kind), unsendable[kind]()),
  fail(_, kind) {
    throw errors[kind]()
  },
  keep: (self, order) => void (self.state.value = generated(order)),
  keepFault: (self) => void (self.state.value = errors.subclass()),
  mark: (self) => mark(self.state.value),
  value: (self) => describeValue(self.state.value),
  add: (self, item) => void self.state.log.push(item),
  log: (self) => self.state.log,
  sort: (_, list) => void list.reverse(),
  join: (self, ref) => self.state.refs.add(ref).size,
  leave: (self, ref) => (self.state.refs.delete(ref), self.state.refs.size),
  visit: (self, { to, message }) => to.ask(message, self.ref),
  isMe: (self, ref) => ref === self.ref && ref === self.lookup(self.path),
  metadata: (self) => ({ ...self.metadata }),
  pay: (_, payment) => payment,
  relay: (self, { to, payment }) => self.forward(to, 'pay', payment),
  remind: (self, options) => self.after(300, 'add', 'tick', options),
  subscribe: (self, name) => topic(name).subscribe(self),
  unsubscribe: (self, name) => topic(name).unsubscribe(self),
  published: (self, { message }) => void self.state.log.push(message),
  async *progress() {
    for (const progress = { done: 1 }; progress.done <= 3; progress.done++) yield progress
  },
  async *broken() {
    yield 1
    throw errors.subclass()
  },
}

export const actor = defineActor('actor', {
  state,
  accepts,
  down: (self, _, { cause }) => void self.state.log.push(cause),
  on: {
    ...common,
    watch: (self, ref) => self.watch(ref),
    close: (self) => self.become('closed'),
    defer: (self) => (self.state.value = self.defer()),
    answer: (self) => self.reply(self.state.value, 7),
    anonymous: (self) => self.spawn(actor),
    task: (self) => void self.task(() => new Promise(() => {}), { failed: 'taskFailed' }),
    taskFailed: (self, { fault }) => void self.state.log.push(fault.code),
  },
  behaviours: { closed: { add: (self) => self.stash(), open: (self) => (self.become(), self.unstash()) } },
})
export const entity = defineEntity('entity', { state, accepts, readOnly: ['progress', 'broken'], on: common })

const sourced = {
  state,
  events: { kept: (own, value) => void (own.value = value), marked: (own) => mark(own.value) },
  on: {
    keep: (self, order) => self.persist('kept', generated(order)),
    keepFault: (self) => self.persist('kept', errors.subclass()),
    mark: (self) => self.persist('marked'),
    value: common.value,
  },
}
export const eventEntity = defineEntity('event-entity', sourced)
export const cart = defineEntity('cart', {
  state: () => ({}),
  events: { sold() {} },
  on: { sell: (self) => self.persist('sold'), close: (self) => self.forget() },
})
export const eventActor = defineActor('event-actor', sourced)
export const gatedActor = defineActor('gated-actor', { ...sourced, outputGate: true })
export const typed = defineTypedActor()('typed', { state, on: common })

export const worker = defineActor('worker', {
  state: (list) => ({ list, count: 0 }),
  accepts,
  on: {
    count: (self) => ++self.state.count,
    push: (self) => self.state.list.push(1),
    pay: common.pay,
    fail: common.fail,
    range() {
      throw new RangeError('out of range')
    },
  },
})
const parentWith = (name, supervision) =>
  defineActor(name, {
    supervision: { periodMs: 3_600_000, ...supervision },
    on: { start: (self, options) => self.start(worker, options) },
  })
export const parent = parentWith('parent', {
  budget: 'each',
  intensity: 2,
  directives: [
    { error: RangeError, directive: 'resume' },
    { code: 'sold-out', directive: 'stop' },
  ],
})
export const team = parentWith('team', { strategy: 'one-for-all' })
export const branch = defineSupervisor('branch', {
  intensity: 2,
  periodMs: 3_600_000,
  children: [
    { name: 'a', actor: worker },
    { name: 'b', actor: worker },
  ],
})
export const tree = defineSupervisor('tree', {
  children: [
    { name: 'branch', actor: branch },
    { name: 'c', actor: worker },
  ],
})
export const pool = definePool('pool', { worker, size: 2 })
export const hashedPool = definePool('hashed-pool', {
  worker,
  size: 2,
  routing: 'consistent-hash',
  key: () => 'one',
})
export const spreadPool = definePool('spread-pool', { worker, size: 2, place: 'anywhere' })
export const cron = defineCron('cron', { run() {} })
export const flow = defineWorkflow('flow', async (run, { key, value }) => {
  const refusal = await run.ask(entity, key, 'fail', 'subclass').catch(partsOf)
  const result = await run.step('generate', () => generated({ seed: 3, size: 30 }))
  await run.waitFor('go')
  return [refusal, describeValue(value), describeValue(result)]
})

const scripted = {
  state: () => ({ memory: { visits: 0 } }),
  resources: {
    script: () => loadScript('function visit(by) { memory.visits += by }', { limits: { timeMs: 10_000 } }),
  },
  interceptors: [({ name }, next) => next({ metadata: { seen: name } })],
  on: {
    visit(self, by) {
      self.state.memory = self.resources.script.call('visit', [by], { memory: self.state.memory }).memory
      return `${self.metadata.seen} ${self.state.memory.visits}`
    },
  },
}
export const scriptActor = defineActor('script-actor', scripted)
export const scriptEntity = defineEntity('script-entity', scripted)

export const room = defineEntity('room', {
  state: () => ({ payments: new Map() }),
  connections: { graceMs: 600_000 },
  accepts,
  index: ({ payments }) => ({ total: payments.values().reduce((sum, amount) => sum + amount, 0) }),
  view: ({ payments }) => ({ payments }),
  on: {
    pay(self, { amount }) {
      self.state.payments.set(self.state.payments.size, amount)
      self.broadcast(`${self.metadata.caller} ${amount}`)
    },
  },
})
const total = defineRead({
  name: 'total',
  role: 'user',
  input: z.object({ key: z.string() }),
  run: async ({ key }, { query }) => (await query(room, { keys: [key] })).rows[0].fields,
})

export const app = defineApp({
  name: 'conformance',
  entities: [entity, eventEntity, scriptEntity, room, flow, cron],
  commands: [total],
  access: { room: { role: 'user', presence: true, watch: true, messages: ['pay'] } },
})
