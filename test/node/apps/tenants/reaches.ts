// Every way in which an app's code can reach an entity, or the data of its tenant.
import { defineActor, topic } from 'troupe'
import { identity } from 'troupe/identity'

const tenantOf = (key: string) => key.split('/')[0]
const helper = defineActor('helper', { on: {} })

/** These work in the key's own tenant. */
export const ways = {
  ask: (ref) => ref.ask('read'),
  'ask with options': (ref) => ref.ask('read', undefined, { retry: true, metadata: { note: 'x' } }),
  tell: (ref) => ref.tell('touch'),
  offer: (ref) => ref.offer('touch'),
  stream: (ref) => Array.fromAsync(ref.stream('lines')),
  lookup: (ref, { lookup }) => lookup(ref.path).ask('read'),
  watch: (ref) => ref.watch(() => {})(),
  stop: (ref) => ref.stop(),
  'left-over promise': (ref) => Promise.resolve().then(() => ref.ask('read')),
  'left-over timer': (ref) => new Promise((resolve) => void setTimeout(() => resolve(ref.ask('read')), 0)),
  query: (_, { query }, key, type) => query(type, { tenant: tenantOf(key) }),
  publish: (ref, { context }) => topic(ref.path).publish(context, 'hello'),
  admin: (ref, { admin }) => admin.actor(ref),
  export: (_, { admin }, key) => Array.fromAsync(admin.exportTenant(tenantOf(key))),
}

/** The same for code that may run a transaction. */
export const transactionWays = {
  transact: (ref, { transact }) => transact([ref], (one) => one.ask('read')),
}

/** The same for code that has the `Node`. */
export const nodeWays = {
  call: (_, { node }, key) => node.apps.call('get', { tenant: tenantOf(key), key }),
  listen: async (ref, { node }) => (await topic(ref.path).listen(node, () => {}))(),
  tokens: (_, { node }, key) => identity(node).tenantTokens(tenantOf(key)).list(),
  'export command': (_, { node }, key) =>
    Array.fromAsync(node.apps.stream('tenant export', { tenant: tenantOf(key) })),
}

/** These need all tenants, or at least none. */
export const sharedWays = {
  actors: (_, { admin }) => admin.actors(),
  group: (_, { groups }) => groups.members('everybody'),
  'other topic': (_, { context }) => topic('gossip').publish(context, 'hello'),
  spawn: (_, { spawn }) => spawn(helper, { place: 'main' }),
  tombstone: (_, { lookup }) => lookup('troupe.erased-tenant/nobody').stop(),
}

export const sharedNodeWays = {
  events: (_, { node }) => node.events(),
  'built-in command': (ref, { node }) =>
    node.apps.call('entities').then(() => node.apps.call('state', { actor: ref.path })),
}

const others = {
  kill: (ref) => ref.kill(),
  erase: (ref, { admin }) => admin.erase(ref),
  'erase tenant': (_, { admin }, key) => admin.eraseTenant(tenantOf(key)),
  'remote child': (_, { context }) => context.start(helper, { place: 'anywhere' }),
  'shared topic': (_, { context }) => topic('news/all').publish(context, 'hello'),
  'shared entity': (_, { lookup }) => lookup('person/someone').ask('visit'),
  async widen(_, { node }, key) {
    const code = await node.apps.call('try all', { way: 'ask', key })
    if (code !== 'ok') throw Object.assign(new Error(code), { code })
  },
  async find(ref, { node }) {
    if (node.find(ref.path) === undefined) throw Object.assign(new Error('absent'), { code: 'absent' })
  },
}

const all = { ...ways, ...transactionWays, ...nodeWays, ...sharedWays, ...sharedNodeWays, ...others }

/** Resolves with `ok`, or the fault's code. */
export async function attempt(tools, type, { way, key }): Promise<string> {
  try {
    await all[way](tools.entity(type, key), tools, key, type)
    return 'ok'
  } catch (error) {
    return error.code ?? String(error)
  }
}
