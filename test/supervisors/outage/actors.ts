// Actors that need a database, for threads and nodes that share this module.
import { defineActor, definePool, defineSupervisor } from 'troupe'

export const load = [import.meta.filename]
export const database = { isDown: false, log: [] as string[] }
export const backoff = { minMs: 200, maxMs: 2_000 }

export function reset(): void {
  Object.assign(database, { isDown: false, log: [] })
}

function write(line: string): string {
  if (database.isDown) throw new Error('connection refused')
  database.log.push(line)
  return 'done'
}

export const client = defineActor('client', {
  started: (self) => void write(`+${self.path.split('/').at(-1)}`),
  on: { job: (_, line = 'job') => write(line) },
})
export const counter = defineActor('counter', {
  state: () => ({ count: 0 }),
  on: {
    job: () => 'done',
    add: (self) => ++self.state.count,
    crash() {
      throw new RangeError('a bug')
    },
  },
})

export const storage = defineSupervisor('storage', { children: [{ name: 'link', actor: client, backoff }] })
const shopWith = (name, strategy, options = {}) =>
  defineSupervisor(name, {
    strategy,
    children: [
      { name: 'first', actor: counter, directives: [{ error: RangeError, directive: 'resume' }] },
      { name: 'storage', actor: storage, ...options },
      { name: 'till', actor: client },
    ],
  })
export const shop = shopWith('shop', 'one-for-one')
export const groupShop = shopWith('group-shop', 'rest-for-one')
export const placedShop = shopWith('placed-shop', 'one-for-one', { place: 'anywhere' })
export const remoteTill = defineSupervisor('remote-till', {
  children: [{ name: 'till', actor: counter, place: { node: 'c' } }],
})
export const remoteLink = defineSupervisor('remote-link', {
  strategy: 'rest-for-one',
  children: [
    { name: 'link', actor: client, place: { node: 'c' }, backoff: { minMs: 10, maxMs: 10 } },
    { name: 'till', actor: client },
  ],
})
export const ownShop = defineActor('own-shop', {
  async started(self) {
    await self.start(counter, 'first')
    await self.start(client, { name: 'link', backoff })
    await self.start(client, 'till')
  },
  on: {},
})

const keyed = { worker: client, size: 2, routing: 'consistent-hash', key: () => 'one' } as const
export const keyedPool = definePool('keyed-pool', keyed)
export const placedPool = definePool('placed-pool', { ...keyed, place: 'anywhere' })

export const keeper = defineActor('keeper', {
  state: (successor?: object) => ({ successor, heard: [] }),
  on: {
    watch: (self, refs) => refs.forEach((ref) => self.watch(ref)),
    async replace(self, ref) {
      await new Promise((resolve) => {
        ref.watch(resolve)
        ref.stop()
      })
      self.unwatch(ref)
      self.watch(await self.node.spawn(counter, { name: ref.path, place: { node: 'c' } }))
    },
    heard: (self) => self.state.heard,
  },
  async down(self, { path }, { cause }) {
    self.state.heard.push(`${path} ${cause}`)
    if (self.state.successor)
      self.watch(await self.node.spawn(counter, { name: path, ...self.state.successor }))
  },
})

export const relay = defineActor('relay', {
  state: (next) => ({ next }),
  on: { job: (self, line) => self.state.next.tell('job', line) },
})
export const buffer = defineActor('buffer', {
  state: (next) => ({ next }),
  stopping: (self) => self.state.next.tell('job', self.path),
  on: {},
})
