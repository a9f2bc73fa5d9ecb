// Every place where an app's code runs, with every way to reach an entity: of its own tenant, and of another.
import { once } from 'node:events'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { globalProbe, job, org, probe, sharedProbe, ticket } from './desk.ts'
import { nodeWays, sharedNodeWays, sharedWays, transactionWays, ways } from './reaches.ts'
import { codeOf, serveDesk } from './served-desk.ts'

// The last one is stored in another encoding.
const foreignKeys = ['acme2/t', 'acme2', 'absent/t', `acme2/${'é'.repeat(100)}`]

describe.each([0, 1])('with %i threads', (threads) => {
  let desk, ann
  let count = 0
  beforeAll(async () => {
    desk = await serveDesk({ temporary: true, threads })
    await desk.found('acme', { ann: 'owner' })
    await desk.found('acme2', { bob: 'owner', ann: 'owner' })
    await desk.node.entity(ticket, 'acme/t').ask('write', 'own')
    ann = desk.user('ann')
  })
  afterAll(() => desk[Symbol.asyncDispose]())

  const post = (path) => async (wanted) =>
    (await ann.request(path, { method: 'POST', body: JSON.stringify(wanted) })).text()
  const later = (type, how) => async (wanted) => {
    const ref = desk.node.entity(type, `acme/${++count}`)
    await ref.ask(how, wanted)
    return await vi.waitUntil(() => ref.ask('outcome'), { interval: 2, timeout: 20_000 })
  }
  const inHandler = (type) => (wanted) => desk.node.entity(type, `acme/${++count}`).ask('handler', wanted)
  async function inRun(wanted) {
    const run = desk.node.entity(job, `acme/${++count}`)
    await run.ask('start', wanted)
    const hasStopped = async () => {
      const status = await run.ask('status')
      return ['completed', 'failed', 'paused'].includes(status.status) && status
    }
    const status = await vi.waitUntil(hasStopped, { interval: 2, timeout: 20_000 })
    return status.status === 'completed' ? status.result : status
  }
  async function overSocket(wanted) {
    const socket = new WebSocket(`${desk.url.replace('http', 'ws')}/orgs/acme/socket`, {
      headers: ann.headers,
    })
    await once(socket, 'open')
    socket.send(JSON.stringify(wanted))
    const [outcome] = await once(socket, 'message')
    socket.close()
    return String(outcome)
  }

  // `stop` would end the ticket under the next attempt.
  const { stop: _, ...forHandlers } = ways
  const forTasks = { ...forHandlers, ...transactionWays }
  const forRequests = { ...forTasks, ...nodeWays }
  const inTenant = {
    command: [(wanted) => ann.client.call('try', { tenant: 'acme', ...wanted }), forRequests],
    "command for 'any'": [(wanted) => ann.client.call('try any', { tenant: 'acme', ...wanted }), forRequests],
    stream: [
      async (wanted) =>
        (await Array.fromAsync(ann.client.stream('try stream', { tenant: 'acme', ...wanted })))[1],
      forRequests,
    ],
    route: [post('/orgs/acme/try'), forRequests],
    "route's hook": [post('/orgs/acme/hook'), forRequests],
    socket: [overSocket, forRequests],
    handler: [inHandler(probe), forHandlers],
    timer: [later(probe, 'timer'), forHandlers],
    task: [later(probe, 'task'), forTasks],
    step: [inRun, forTasks],
  }

  test.each(Object.keys(inTenant))(
    'a %s reaches its own tenant and what is shared, and nothing else',
    async (place) => {
      const [run, usable] = inTenant[place]
      const expectOutcome = async (way, key, outcome) =>
        expect([way, key, await run({ way, key })]).toEqual([way, key, outcome])
      for (const way of [...Object.keys(usable), 'shared topic', 'shared entity'])
        await expectOutcome(way, 'acme/t', 'ok')
      const extra = usable === forRequests ? ['widen'] : []
      for (const way of [...Object.keys(usable), 'stop', 'kill', 'erase', 'erase tenant', ...extra])
        for (const key of place === 'command' ? foreignKeys : foreignKeys.slice(0, 1))
          await expectOutcome(way, key, 'tenant-denied')
      for (const way of Object.keys({ ...sharedWays, ...(usable === forRequests && sharedNodeWays) }))
        await expectOutcome(way, 'acme/t', 'tenant-denied')
    },
  )

  const elsewhere = {
    command: [
      (wanted) => ann.client.call('try none', wanted),
      (wanted) => ann.client.call('try all', wanted),
      forRequests,
    ],
    route: [post('/try'), post('/try-all'), forRequests],
    handler: [inHandler(sharedProbe), inHandler(globalProbe), forHandlers],
    task: [later(sharedProbe, 'task'), later(globalProbe, 'task'), forTasks],
  }

  test.each(Object.keys(elsewhere))(
    "a %s in no tenant reaches none, and one with 'all' reaches every tenant",
    async (place) => {
      const [inNone, inAll, usable] = elsewhere[place]
      for (const way of [
        ...Object.keys(usable),
        'actors',
        'tombstone',
        ...(usable === forRequests ? Object.keys(sharedNodeWays) : []),
      ]) {
        const wanted = { way, key: 'acme/t' }
        expect([way, await inNone(wanted), await inAll(wanted)]).toEqual([way, 'tenant-denied', 'ok'])
      }
      expect(await inNone({ way: 'shared entity', key: 'acme/t' })).toBe('ok')
    },
  )

  test('a forward, a rule and a search for an actor stay in their tenant', async () => {
    const forward = (key) => desk.node.entity(probe, 'acme/f').ask('forward', { way: '', key })
    expect([await forward('acme/t'), await codeOf(forward('acme2/t'))]).toEqual(['own', 'tenant-denied'])
    const checked = (key) => codeOf(ann.client.entity('probe', `acme/p ${key}`).ask('outcome'))
    expect([await checked('acme/t'), await checked('acme2/t')]).toEqual(['ok', 'tenant-denied'])
    await desk.node.entity(ticket, 'acme2/t').ask('read')
    const find = (tenant) => ann.client.call('try', { tenant, way: 'find', key: 'acme2/t' })
    expect([await find('acme2'), await find('acme')]).toEqual(['ok', 'absent'])
  })

  test('a tenant cannot start a child outside itself, or lose its entity and keep the rest', async () => {
    expect(await inHandler(probe)({ way: 'remote child', key: 'acme/t' })).toBe('tenant-denied')
    expect(await codeOf(desk.node.entity(org, 'acme').ask('close'))).toBe('tenant-denied')
    expect(await codeOf(desk.node.admin.erase('org/acme'))).toBe('tenant-denied')
  })

  test('a run that crosses tenants is paused as after a bug, and a shared child reports to its parent', async () => {
    for (const [way, own] of [
      ['flow.ask', 'own'],
      ['flow.transact', 'own'],
      ['flow.child', 'acme'],
    ]) {
      expect(await inRun({ way, key: 'acme/t' })).toBe(own)
      expect(JSON.stringify(await inRun({ way, key: 'acme2/t' }))).toMatch(
        /"status":"paused".*this code runs in the tenant/,
      )
    }
    expect(await inRun({ way: 'shared child', key: 'g' })).toBe('hello from ""')
  })

  test("'any' needs a tenant that exists, and never opens one by a pattern", async () => {
    const eve = desk.user('eve').client
    expect(await eve.call('try any', { tenant: 'absent', way: 'ask', key: 'absent/t' })).toBe(
      'tenant-unknown',
    )
    expect(await codeOf(eve.entity('probe', 'absent/p absent/t').ask('outcome'))).toBe('access-denied')
    expect(await codeOf(eve.call('found', { tenant: 'acme' }))).toBe('entity-exists')
    for (const tenant of ['', ' ', 'a/b', 7, undefined])
      expect(await codeOf(eve.call('found', { tenant }))).toMatch(/^argument-/)
    expect(await codeOf(eve.entity('ticket', 'acme/t').ask('touch'))).toBe('access-denied')
  })
})
