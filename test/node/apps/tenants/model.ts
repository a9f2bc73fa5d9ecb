// What each caller must get in each tenant. The model of a tenant knows nothing of the other.
import fc from 'fast-check'

/** One id is a prefix of the other, and the third needs escapes. */
export const tenantNames = ['acme', 'acme2', 'ß %2F']
const ranks = ['viewer', 'agent', 'owner']

/** `pat` is in two tenants. `eve` has a tenant's role as a global one, and `token` is an agent's token of the first. */
export const callers = ['ann', 'bob', 'pat', 'eve', 'token', 'anonymous']
export const membersOf = (at: number) =>
  [{ ann: 'owner', pat: 'viewer' }, { bob: 'owner', pat: 'agent' }, { bob: 'owner' }][at]

export class TenantModel {
  readonly id: string
  readonly members: Record<string, string>
  readonly texts = new Map<string, string>()

  constructor(id: string, at: number) {
    this.id = id
    this.members = { ...membersOf(at), ...(at === 0 && { token: 'agent' }) }
  }

  rolesOf(caller: string): string[] {
    return ranks.slice(0, ranks.indexOf(this.members[caller]) + 1).toSorted()
  }

  get lines(): string[] {
    return Array.from(this.texts, ([key, text]) => `${key}=${text}`).toSorted()
  }

  get points(): number {
    return this.texts.values().reduce((sum, text) => sum + text.length, 0)
  }
}

async function firstValue(watch) {
  await watch.caughtUp().catch(() => {})
  const { error, value } = watch.state
  watch.close()
  if (error !== undefined) throw error
  return value
}

async function bodyOf(responding: Promise<Response>) {
  const body = await (await responding).json()
  if (body?.error !== undefined) throw body.error
  return body
}

const post = (request, path, body, method = 'POST') =>
  bodyOf(request(path, { method, body: JSON.stringify(body) }))
const linesOf = ({ rows }) => rows.map(({ key, fields }) => `${key}=${fields.text}`).toSorted()
const retry = { retry: true }
const inPath = (tenant) => `/orgs/${encodeURIComponent(tenant)}`
const textOf = (own: TenantModel, key) => own.texts.get(key) ?? ''
const write = (own: TenantModel, key, text) => void own.texts.set(key, text)
const lines = (own: TenantModel) => own.lines
const written = () => undefined

/**
 * Each has the role that it needs, what it does, and what the model expects. `by` says who picks the tenant: the key, the
 * request's `tenant` for code that then uses the key, or that `tenant` alone.
 */
export const operations = {
  ask: [
    'key',
    'viewer',
    ({ client, key }) => client.entity('ticket', key).ask('read', undefined, retry),
    textOf,
  ],
  'ask over HTTP': [
    'key',
    'viewer',
    async ({ request, key }) => (await post(request, '/api/v1/actors/ask/ticket/read', { key })).reply,
    textOf,
  ],
  stream: [
    'key',
    'viewer',
    async ({ client, key }) => (await Array.fromAsync(client.entity('ticket', key).stream('lines')))[0],
    textOf,
  ],
  watch: ['key', 'viewer', ({ client, key }) => firstValue(client.entity('ticket', key).watch()), textOf],
  'view over HTTP': [
    'key',
    'viewer',
    async ({ request, key }) => (await post(request, '/api/v1/entities/view', { type: 'ticket', key })).value,
    textOf,
  ],
  presence: [
    'key',
    'viewer',
    ({ client, key }) => firstValue(client.entity('ticket', key).presence()).then(written),
    written,
  ],
  topic: [
    'key',
    'viewer',
    ({ client, key }) => {
      const subscription = client.entity('ticket', key).subscribe(written, written)
      return subscription.ready.finally(subscription)
    },
    written,
  ],
  write: [
    'key',
    'agent',
    ({ client, key, text }) => client.entity('ticket', key).ask('write', text, retry),
    write,
  ],
  'write and feed': [
    'key',
    'agent',
    async ({ client, key, text }) => {
      await client.entity('ticket', key).ask('write', text, retry)
      for await (const { payload } of client.entity('ticket', key).events()) if (payload === text) return
    },
    write,
  ],
  // One person uses the same idempotency key in each tenant.
  command: [
    'both',
    'agent',
    ({ client, tenant, key, text, number }) =>
      client.call('write', { tenant, key, text }, { idempotencyKey: `k${number}`, ...retry }).then(written),
    write,
  ],
  REST: [
    'both',
    'agent',
    ({ request, tenant, key, text }) =>
      post(request, `/api/v1${inPath(tenant)}/tickets`, { key, text }, 'PUT').then(written),
    write,
  ],
  get: ['both', 'viewer', ({ client, tenant, key }) => client.call('get', { tenant, key }), textOf],
  route: [
    'both',
    'viewer',
    async ({ request, tenant, key }) =>
      (await bodyOf(request(`${inPath(tenant)}/ticket?key=${encodeURIComponent(key)}`))).text,
    textOf,
  ],
  query: [
    'tenant',
    'viewer',
    async ({ client, tenant }) => linesOf(await client.query('ticket', { tenant })),
    lines,
  ],
  'query over HTTP': [
    'tenant',
    'viewer',
    async ({ request, tenant }) =>
      linesOf(await post(request, '/api/v1/entities/query', { type: 'ticket', query: { tenant } })),
    lines,
  ],
  'live query': [
    'tenant',
    'viewer',
    async ({ client, tenant }) => linesOf(await firstValue(client.watchQuery('ticket', { tenant }))),
    lines,
  ],
  'query by order': [
    'tenant',
    'viewer',
    async ({ client, tenant }) =>
      linesOf(
        await client.query('ticket', { tenant, where: { tags: { contains: 'open' } }, orderBy: 'points' }),
      ),
    lines,
  ],
  'query by words': [
    'tenant',
    'viewer',
    async ({ client, tenant }) => linesOf(await client.query('ticket', { tenant, words: 'secret' })),
    lines,
  ],
  'query by key': [
    'tenant',
    'viewer',
    ({ client, tenant, key }) => client.query('ticket', { tenant, keys: [key], count: true }),
    (own, key) => {
      const text = own.texts.get(key)
      const rows = text === undefined ? [] : [{ key, fields: { text, points: text.length, tags: ['open'] } }]
      return { rows, next: null, total: rows.length, isComplete: true }
    },
  ],
  groups: [
    'tenant',
    'viewer',
    async ({ client, tenant }) => (await client.call('query', { tenant, query: { groupBy: 'tags' } })).groups,
    ({ texts }) => (texts.size === 0 ? [] : [{ value: 'open', count: texts.size }]),
  ],
  list: ['tenant', 'viewer', ({ client, tenant }) => client.call('list', { tenant }), lines],
  'watched list': [
    'tenant',
    'viewer',
    ({ client, tenant }) => firstValue(client.watchRead('list', { tenant })),
    lines,
  ],
  sum: ['tenant', 'viewer', ({ client, tenant }) => client.call('count', { tenant }), (own) => own.points],
  SQL: ['tenant', 'viewer', ({ client, tenant }) => client.call('search', { tenant }), lines],
  'watched SQL': [
    'tenant',
    'viewer',
    ({ client, tenant }) => firstValue(client.watchRead('search', { tenant })),
    lines,
  ],
  roles: [
    'tenant',
    'viewer',
    ({ client, tenant }) => firstValue(client.watchRead('roles', { tenant })),
    (own, _, __, caller) => own.rolesOf(caller),
  ],
  "viewer's roles": [
    'tenant',
    'viewer',
    async ({ client, tenant }) => (await firstValue(client.entity('org', tenant).watch())).roles,
    (own, _, __, caller) => own.rolesOf(caller),
  ],
  'remove pat': [
    'tenant',
    'owner',
    ({ client, tenant }) => client.entity('org', tenant).ask('admit', ['pat', null], retry),
    (own) => void delete own.members.pat,
  ],
  'promote pat': [
    'tenant',
    'owner',
    ({ client, tenant }) => client.entity('org', tenant).ask('admit', ['pat', 'agent'], retry),
    (own) => void (own.members.pat = 'agent'),
  ],
}

const place = fc.integer({ min: 0, max: tenantNames.length - 1 })
const writes = ['write', 'write and feed', 'command', 'REST']

export const step = fc.record({
  name: fc.oneof(
    fc.constantFrom(...Object.keys(operations)),
    fc.constantFrom(...Object.keys(operations)),
    fc.constantFrom(...writes),
  ),
  caller: fc.oneof(fc.constantFrom(...callers), fc.constant('its owner')),
  at: place,
  /** The tenant of the key, if it is not the same. */
  keyAt: fc.option(place, { freq: 2, nil: undefined }),
  suffix: fc.constantFrom('', '/1', '/a/b', `/${'é'.repeat(100)}`),
})

/** Returns what the step must give, and a function that takes it. Changes the model. */
export function plan(tenants: TenantModel[], given, counts: number[]) {
  const { name, at, keyAt = at, suffix } = given
  const [by, role, run, expected] = operations[name]
  const caller = given.caller === 'its owner' ? Object.keys(membersOf(at))[0] : given.caller
  const key = tenants[keyAt].id + suffix
  const own = tenants[by === 'key' ? keyAt : at]
  const number = ++counts[at]
  const text = `secret of ${tenants[keyAt].id} #${at}.${number}`
  const outcomeOf = () => {
    if (caller === 'anonymous') return { code: 'auth-required' }
    if (!own.rolesOf(caller).includes(role)) return { code: 'access-denied' }
    if (by === 'both' && keyAt !== at) return { code: 'tenant-denied' }
    return { value: expected(own, key, text, caller) }
  }
  return {
    caller,
    expected: outcomeOf(),
    take: (visitor) =>
      Promise.try(run, { ...visitor, tenant: tenants[at].id, key, text, number }).then(
        (value) => ({ value }),
        (error) => ({ code: error.code ?? String(error), error }),
      ),
  }
}
