// An abstract model of docs/internals/ordering.md, independent of the implementation: FIFO lanes with arbitrary delays,
// a bulk lane, main-thread relays, replies, bounded queues, stale lookups, aborted moves, shard handoffs and crashes.
import { seededRandom } from '../../../runtime/contracts/random.ts'

/** Each of these removes one rule. */
export const brokenRules = [
  'no-fence',
  'accept-after-return',
  'relay-acks-at-once',
  'fence-passes-large',
  'local-bypass',
  'no-sender-fence',
  'mailbox-resent',
  'outbox-left-behind',
] as const

const threadsPerNode = 3
const queueMax = 3
const nodeOf = (runtime) => Math.floor(runtime / threadsPerNode)
const mainOf = (runtime) => nodeOf(runtime) * threadsPerNode

export class OrderModel {
  violation: string | undefined
  readonly counts = {
    sent: 0,
    handled: 0,
    dead: 0,
    asked: 0,
    answered: 0,
    returned: 0,
    moves: 0,
    handoffs: 0,
  }

  constructor(seed: number, { broken = '', crashes = false } = {}) {
    const random = seededRandom(seed)
    this.pick = (count) => random.integer(count)
    this.broken = broken
    this.crashesLeft = crashes ? 1 : 0
    this.runtimes = Array.from({ length: 3 * threadsPerNode }, () => ({ routes: new Map(), lost: new Set() }))
    this.links = new Map()
    this.tasks = []
    this.last = new Map()
    this.actors = Array.from({ length: 1 + this.pick(3) }, (_, id) => {
      return { id, at: this.anyAlive(), state: 'running', incarnation: 0, mailbox: [] }
    })
  }

  run(): this {
    for (let step = 0; step < 1_200; step++) this.act()
    for (let step = 0; this.step(); step++) if (step > 100_000) return this.fail('stuck')
    const routes = this.runtimes.flatMap((runtime) => (runtime.isDead ? [] : [...runtime.routes.values()]))
    if (this.actors.some(({ state }) => state !== 'running') || routes.some(({ state }) => state !== 'open'))
      this.fail('stuck')
    const { sent, handled, dead, asked, answered } = this.counts
    if (handled + dead > sent || answered > asked) this.fail('duplicate')
    if (!this.hasCrashed && (handled + dead < sent || answered < asked)) this.fail('lost')
    return this
  }

  fail(violation) {
    this.violation ??= violation
    return this
  }

  act() {
    const roll = this.pick(100)
    const actor = this.actors[this.pick(this.actors.length)]
    const runtime = this.anyAlive()
    if (roll < 6) this.emit(runtime, `program ${runtime}`)
    else if (roll < 16 && actor.state === 'running')
      this.emit(actor.at, `${actor.id}.${actor.incarnation}`, actor)
    else if (roll === 16 && actor.state === 'running') this.move(actor)
    else if (roll === 17 && actor.state === 'running') this.handOff(actor)
    else if (roll === 18) this.drain(runtime, this.runtimes[runtime].routes.get(actor.id))
    else if (roll === 19 && this.crashesLeft > 0 && this.pick(4) === 0) this.crash(runtime)
    else this.step()
  }

  /** Runs one enabled event. Returns false if there is none. */
  step() {
    const events = this.tasks.map((_, index) => () => this.tasks.splice(index, 1)[0]())
    for (const link of this.links.values()) if (link.lane.length > 0) events.push(() => this.read(link))
    for (const { state, mailbox } of this.actors)
      if (state === 'running' && mailbox.length > 0) events.push(() => this.handle(mailbox.shift()))
    events[this.pick(Math.max(1, events.length))]?.()
    return events.length > 0
  }

  later(runtime, run) {
    this.tasks.push(() => (this.runtimes[runtime]?.isDead ? undefined : run()))
  }

  anyAlive() {
    const alive = [...this.runtimes.keys()].filter((runtime) => !this.runtimes[runtime].isDead)
    return alive[this.pick(alive.length)]
  }

  emit(runtime, from, sender) {
    const isAsk = this.pick(4) === 0
    if (isAsk) this.counts.asked++
    const to = this.pick(this.actors.length)
    const number = ++this.counts.sent
    this.route(runtime, { from, sender, to, number, isAsk, isLarge: this.pick(8) === 0, trail: [] })
  }

  handle(message) {
    const pair = `${message.from}>${message.to}`
    if ((this.last.get(pair) ?? 0) >= message.number) this.fail('order')
    this.last.set(pair, message.number)
    this.counts.handled++
    this.reply(message)
  }

  /** A reply follows the proxies back, on a lane that is not ordered with messages. */
  reply({ isAsk, trail }) {
    const hop = (left) =>
      left.length === 0 ? this.counts.answered++ : this.later(left.at(-1), () => hop(left.slice(0, -1)))
    if (isAsk) hop(trail)
  }

  refuse(message) {
    this.counts.dead++
    this.reply(message)
  }

  link(from, to) {
    const key = `${from}>${to}`
    if (!this.links.has(key))
      this.links.set(key, { from, to, lane: [], held: new Map(), rejected: new Set() })
    return this.links.get(key)
  }

  /** A large payload arrives at any time. Its placeholder keeps its position on the lane. */
  write(from, to, record) {
    const link = this.link(from, to)
    link.lane.push(record)
    if (!record.message?.isLarge) return
    record.isPending = true
    this.later(-1, () => {
      record.isPending = false
      this.release(link, record.path)
    })
  }

  read(link) {
    const record = link.lane.shift()
    if (this.broken === 'fence-passes-large' && record.type === 'ack') return this.receive(link, record)
    link.held.set(record.path, [...(link.held.get(record.path) ?? []), record])
    this.release(link, record.path)
  }

  release(link, path) {
    const held = link.held.get(path) ?? []
    while (held.length > 0 && !held[0].isPending) this.receive(link, held.shift())
  }

  hosts(runtime, path) {
    return this.actors[path].at === runtime && this.actors[path].state !== 'captured'
  }

  receive({ from, to, rejected }, { type, path, message }) {
    const { isDead, lost, routes } = this.runtimes[to]
    if (isDead || lost.has(from)) return
    const route = routes.get(path)
    if (type === 'message') {
      const arrived = { ...message, trail: [...message.trail, from] }
      if (rejected.has(path) && this.broken !== 'accept-after-return') this.reject(to, arrived)
      else if (to === mainOf(to)) this.route(to, arrived)
      else if (this.hosts(to, path)) this.actors[path].mailbox.push(arrived)
      else this.reject(to, arrived)
    } else if (type === 'return') {
      this.counts.returned++
      if (route?.next !== from) return void this.route(to, message)
      route.returned.push(message)
      this.drain(to, route)
    } else if (type === 'fence') {
      const acknowledge = () => {
        for (const held of this.take(route, ({ trail }) => trail.at(-1) === from)) this.reject(to, held)
        rejected.delete(path)
        this.write(to, from, { type: 'ack', path })
      }
      const isRelayed = route?.next !== undefined && this.crosses(to, from, route.next)
      if (isRelayed && this.broken !== 'relay-acks-at-once') this.drain(to, route, acknowledge)
      else acknowledge()
    } else if (route?.state === 'draining' && route.next === from) this.drained(to, route)
  }

  reject(runtime, message) {
    const upstream = message.trail.at(-1)
    this.link(upstream, runtime).rejected.add(message.to)
    const returned = { ...message, trail: message.trail.slice(0, -1) }
    this.write(runtime, upstream, { type: 'return', path: message.to, message: returned })
  }

  crosses(runtime, upstream, next) {
    return (
      upstream === undefined || (nodeOf(upstream) === nodeOf(runtime)) !== (nodeOf(next) === nodeOf(runtime))
    )
  }

  take(route, matches) {
    const taken = route?.queue.filter(matches) ?? []
    if (route) route.queue = route.queue.filter((message) => !matches(message))
    return taken
  }

  route(runtime, message, isNew = true) {
    const { routes } = this.runtimes[runtime]
    const path = message.to
    let route = routes.get(path)
    if (this.hosts(runtime, path) && (!route || this.broken === 'local-bypass'))
      this.actors[path].mailbox.push(message)
    else if (route?.state === 'open' && this.crosses(runtime, message.trail.at(-1), route.next))
      this.write(runtime, route.next, { type: 'message', path, message })
    else if (isNew && route?.queue.length >= queueMax) this.refuse(message)
    else {
      if (!route) routes.set(path, (route = { path, queue: [], returned: [], waiters: [] }))
      route.queue.push(message)
      if (route.state === undefined) this.resolve(runtime, route)
      else this.drain(runtime, route)
    }
  }

  /** The answer may be stale when it arrives. */
  resolve(runtime, route) {
    route.state = 'resolving'
    this.later(runtime, () => {
      const { at, state } = this.actors[route.path]
      if (state === 'captured') this.resolve(runtime, route)
      else this.later(runtime, () => this.open(runtime, route, at))
    })
  }

  open(runtime, route, home) {
    const { routes, lost } = this.runtimes[runtime]
    const next =
      nodeOf(home) === nodeOf(runtime) ? home : runtime === mainOf(runtime) ? mainOf(home) : mainOf(runtime)
    const isLocal = this.hosts(runtime, route.path)
    if (!isLocal && (next === runtime || lost.has(next))) return this.resolve(runtime, route)
    if (isLocal) routes.delete(route.path)
    else Object.assign(route, { state: 'open', next })
    for (const message of route.queue.splice(0)) {
      const upstream = message.trail.at(-1)
      if (lost.has(upstream)) this.refuse(message)
      else if (isLocal || this.crosses(runtime, upstream, next)) this.route(runtime, message)
      else this.reject(runtime, message)
    }
  }

  drain(runtime, route, done) {
    if (done) route.waiters.push(done)
    if (route?.state !== 'open') return
    route.state = 'draining'
    if (this.broken === 'no-fence') this.link(runtime, route.next).rejected.clear()
    if (this.broken === 'no-fence') this.drained(runtime, route)
    else this.write(runtime, route.next, { type: 'fence', path: route.path })
  }

  drained(runtime, route) {
    route.queue.unshift(...route.returned.splice(0))
    route.next = undefined
    this.resolve(runtime, route)
    for (const done of route.waiters.splice(0)) done()
  }

  /** Drains all routes with a link, calls `each` for every route while it has nothing in flight, then `done`. */
  fence(runtime, each, done) {
    const routes = [...this.runtimes[runtime].routes.values()]
    let left = routes.length + 1
    const finish = () => --left === 0 && done()
    for (const route of routes) {
      const quiet = () => {
        each(route)
        finish()
      }
      if (route.next === undefined) quiet()
      else this.drain(runtime, route, quiet)
    }
    finish()
  }

  /** The paused actor accepts messages until none of its own is undelivered. One move in four aborts. */
  move(actor) {
    const { at, incarnation } = actor
    actor.state = 'paused'
    let isClear = true
    const check = ({ queue }) => (isClear &&= !queue.some(({ sender }) => sender === actor))
    const capture = () => {
      if (actor.incarnation !== incarnation) return
      if (!isClear) return this.later(at, () => this.move(actor))
      actor.state = 'captured'
      this.counts.moves++
      this.later(-1, () => this.activate(actor, this.pick(4) === 0 ? at : this.anyAlive()))
    }
    if (this.broken === 'no-sender-fence') capture()
    else this.fence(at, check, capture)
  }

  /** The entity stops first and waits for no lookup. Its mailbox and undelivered messages go with it. */
  handOff(actor) {
    const { at } = actor
    actor.state = 'captured'
    actor.isStopped = true
    this.counts.handoffs++
    if (this.broken === 'mailbox-resent')
      for (const message of actor.mailbox.splice(0)) this.route(at, { ...message, trail: [] }, false)
    const outbox = []
    const isOwn = ({ sender, trail }) =>
      sender === actor && trail.length === 0 && this.broken !== 'outbox-left-behind'
    const transfer = () => {
      actor.isStopped = false
      this.later(-1, () => this.activate(actor, this.anyAlive(), outbox))
    }
    this.fence(at, (route) => outbox.push(...this.take(route, isOwn)), transfer)
  }

  activate(actor, target, outbox = []) {
    actor.at = this.runtimes[target].isDead ? this.anyAlive() : target
    actor.state = 'running'
    this.drain(actor.at, this.runtimes[actor.at].routes.get(actor.id))
    for (const message of outbox) this.route(actor.at, message, false)
  }

  /** A main thread takes its workers with it. The restarted actor is a new sender. */
  crash(victim) {
    this.crashesLeft--
    this.hasCrashed = true
    const dead = [...this.runtimes.keys()].filter((one) => one === victim || mainOf(one) === victim)
    for (const one of dead) this.runtimes[one].isDead = true
    for (const actor of this.actors) {
      if (!dead.includes(actor.at) || (actor.state === 'captured' && !actor.isStopped)) continue
      Object.assign(actor, {
        state: 'captured',
        isStopped: false,
        mailbox: [],
        incarnation: actor.incarnation + 1,
      })
      this.later(-1, () => this.activate(actor, this.anyAlive()))
    }
    for (const [runtime, { lost, routes }] of this.runtimes.entries())
      this.later(runtime, () => {
        for (const one of dead) lost.add(one)
        for (const route of routes.values()) if (dead.includes(route.next)) this.drained(runtime, route)
      })
  }
}
