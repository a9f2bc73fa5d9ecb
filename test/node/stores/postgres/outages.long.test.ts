// Nodes on PostgreSQL after a failover that loses writes or leaves sockets open, and without a link between them.
import { startNode } from 'troupe'
import { afterAll, beforeAll, describe, expect, onTestFailed, onTestFinished, test } from 'vitest'
import { PostgresJournal } from '../../../../node/stores/postgres/journal/postgres-journal.ts'
import { checkClock, openDatabase } from '../../../../node/stores/postgres/schema.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { freePort } from '../../../support/programs.ts'
import { app, list } from './lists-app.ts'
import { eventually, freshUrl, secret, startProxy, startStandby } from './servers.ts'
import { Services } from './services.ts'

const keys = Array.from({ length: 20 }, (_, index) => `k${index}`)

async function start(url, name, store = {}) {
  const node = await startNode({ store: { url, secret, ...store }, apps: [app], name, log: false })
  onTestFinished(() => node.stop())
  return node
}

const addToAll = (node, item) => Promise.all(keys.map((key) => node.entity(list, key).ask('add', item)))

describe.skipIf(postgresBin() === undefined)('outages on PostgreSQL', () => {
  let server
  beforeAll(async () => void (server = await startPostgres({ fsync: 'off' })))
  afterAll(() => server.stop())

  test('services discard their state and rejoin when a failover loses only records', async () => {
    using proxy = await startProxy(server.port)
    await using services = new Services(freshUrl(proxy, 3_000), [
      '--threads=0',
      `--http=127.0.0.1:${await freePort()}`,
    ])
    onTestFailed(() => console.error(services.output.join('\n')))
    await services.start('a')
    const losses = async () =>
      (await services.call('a', 'service check')).filter(({ check }) => check === 'lost writes')
    const beforeKeptMs = Date.now()
    await eventually(() => services.ask('a', 'list/x', 'add', 'kept'))
    expect(await losses()).toEqual([])
    await using standby = await startStandby(server)
    await standby.promote()
    const promotedMs = Date.now()
    await services.ask('a', 'list/x', 'add', 'lost')
    const lostMs = Date.now()
    proxy.port = standby.port
    proxy.disconnect()

    await eventually(() => services.output.some((line) => line.includes('Rejoined')))
    expect(services.output.join()).toContain('recent writes were lost')
    expect(await eventually(() => services.ask('a', 'list/x', 'items'))).toEqual(['kept'])
    expect(await services.ask('a', 'list/x', 'add', 'next')).toBe(1)

    const [loss] = await losses()
    expect(loss).toMatchObject({ level: 'problem', hint: expect.stringContaining('repeat all erasures') })
    const [fromMs, untilMs] = loss.message.match(/\S+Z/g).map(Date.parse)
    expect(fromMs).toBeGreaterThanOrEqual(beforeKeptMs - 1_000)
    expect(fromMs).toBeLessThanOrEqual(promotedMs)
    expect(untilMs).toBeGreaterThanOrEqual(lostMs)
    await services.call('a', 'service acknowledge-loss')
    expect(await losses()).toEqual([])
  })

  test('notices the loss of a single write since the last renewal, before it uses the new connection', async () => {
    using proxy = await startProxy(server.port)
    const database = await openDatabase(freshUrl(proxy))
    const journal = new PostgresJournal(database)
    onTestFinished(() => journal.close())
    const { epoch } = await journal.recover('x', undefined, () => {})
    const record = { id: 'x', epoch, kind: 'commit', atMs: 0, body: new Uint8Array(1), tags: [] }
    const append = (seq) => new Promise((resolve) => journal.append({ ...record, seq }, resolve))
    database.continuity.renewed({ member: 1, renewals: 1 }, {})
    database.isRetrying = true
    expect(await append(1)).toBeUndefined()
    proxy.disconnect()
    expect(await append(2)).toBeUndefined()
    await server.query(`update ${database.schema}.heads set version = version - 1`)
    proxy.disconnect()
    await expect(journal.head('x')).rejects.toMatchObject({ code: 'store-rolled-back' })
  })

  test('writes again after one timeout when all connections go silent', async () => {
    using proxy = await startProxy(server.port)
    const node = await start(freshUrl(proxy), 'a')
    const entity = node.entity(list, 'x')
    await entity.ask('add', 'before')
    proxy.silence()
    // The write connection alone would wait for 30 s.
    expect(await entity.ask('add', 'after', { timeoutMs: 25_000 })).toBe(1)
    expect(node.cluster.health.status).toBe('ok')
  })

  test('the newer of two nodes that lose each other yields, and takes no shards until the link is back', async () => {
    const url = freshUrl(server, 5_000)
    const startBehindProxy = async (name) => {
      const port = await freePort()
      const proxy = await startProxy(port)
      onTestFinished(() => proxy[Symbol.dispose]())
      const [listen, announce] = [port, new URL(proxy.url).port].map((one) => [`/ip4/127.0.0.1/tcp/${one}`])
      return { port, proxy, node: await start(url, name, { listen, announce }) }
    }
    const [a, b] = [await startBehindProxy('a'), await startBehindProxy('b')]
    await eventually(() => addToAll(a.node, 'before'))
    const closed = await freePort()
    for (const { proxy } of [a, b]) proxy.port = closed
    for (const { proxy } of [a, b]) proxy.disconnect()

    await eventually(() => b.node.cluster.health.status === 'impaired')
    expect(b.node.cluster.health.fault).toMatchObject({
      code: 'peers-unreachable',
      details: { nodes: ['a'] },
    })
    await eventually(() => addToAll(a.node, 'during'))
    expect(a.node.cluster.health.status).toBe('ok')
    expect(a.node.cluster.facts.memberByName('b').status).toBe('joining')

    for (const { proxy, port } of [a, b]) proxy.port = port
    await eventually(() => b.node.cluster.health.status === 'ok')
    for (const key of keys)
      expect(new Set(await eventually(() => b.node.entity(list, key).ask('items')))).toEqual(
        new Set(['before', 'during']),
      )
  })

  test('refuses a clock that is far from that of the database', async () => {
    const database = await openDatabase(freshUrl(server))
    onTestFinished(() => database.close())
    await checkClock(database, () => Date.now() + 60_000)
    for (const [skewMs, words] of [
      [3_600_000, 'ahead of'],
      [-3_600_000, 'behind'],
    ])
      await expect(checkClock(database, () => Date.now() + skewMs)).rejects.toMatchObject({
        code: 'clock-skewed',
        message: expect.stringContaining(words),
      })
  })
})
