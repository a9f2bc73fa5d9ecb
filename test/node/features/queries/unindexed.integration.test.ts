// What queries, live queries and operators get while a release cannot index some stored entities.
import { defineApp, defineEntity, startService } from 'troupe'
import { connect } from 'troupe/client'
import { expect, onTestFinished, test } from 'vitest'
import { folderWith } from '../../../actors/graph/support.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { eventually } from '../../../support/readiness.ts'

async function release(storage: object, index) {
  const order = defineEntity('order', {
    state: () => ({ customer: '', address: null }),
    index,
    on: { place: (self, placed) => void (self.state = placed) },
  })
  const app = defineApp({
    name: 'shop',
    entities: [order],
    auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
    access: { order: { role: 'user', query: true } },
  })
  const http = { listen: '127.0.0.1:0' }
  const service = await startService({
    ...storage,
    apps: [app],
    temporary: true,
    threads: 0,
    log: false,
    http,
  })
  onTestFinished(() => service.stop())
  return { service, node: service.node, order }
}

test.for(['disk', 'postgres'])(
  'an entity that cannot be indexed on %s is never left out unasked',
  async (store, { skip }) => {
    skip(store === 'postgres' && postgresBin() === undefined, 'PostgreSQL is not installed')
    const server = store === 'postgres' ? await startPostgres({ fsync: 'off' }) : undefined
    onTestFinished(() => server?.[Symbol.asyncDispose]())
    const storage = {
      data: folderWith(),
      ...(server && { store: { url: server.url, secret: 'a secret of at least thirty-two characters' } }),
    }
    const old = await release(storage, ({ customer }) => ({ customer }))
    for (const [key, address] of Object.entries({ o1: null, o2: null, o3: { city: 'Oslo' } }))
      await old.node.entity(old.order, key).ask('place', { customer: 'ada', address })
    await old.service.stop()

    const { service, node, order } = await release(storage, ({ customer, address }) => ({
      customer,
      city: address.city,
    }))
    const query = { where: { city: 'Oslo' }, count: true }
    const incomplete = { code: 'index-incomplete' }
    await expect(node.query(order, query)).rejects.toMatchObject(incomplete)
    await expect(node.query(order, { ...query, keys: ['o1', 'o3'] })).rejects.toMatchObject(incomplete)
    expect(await node.query(order, { ...query, keys: ['o3'] })).toMatchObject({ total: 1, isComplete: true })
    expect(await node.apps.call('query', { type: 'order', ...query })).toMatchObject({
      rows: [{ key: 'o3' }],
      unindexed: ['order/o1', 'order/o2'],
    })

    const client = connect(service.url, { token: 'ada' })
    onTestFinished(() => client.close())
    await expect(client.query('order', query)).rejects.toMatchObject(incomplete)
    const partial = await client.query('order', { ...query, allowIncomplete: true })
    expect(partial).toMatchObject({ total: 1, isComplete: false })
    expect(JSON.stringify(partial)).not.toContain('o1')
    const [exact, lenient] = [query, { ...query, allowIncomplete: true }].map((one) =>
      client.watchQuery('order', one),
    )
    const soon = (watch, state) => eventually(() => expect(watch.state).toMatchObject(state))
    await soon(lenient, { status: 'live', value: { total: 1, isComplete: false } })
    await soon(exact, { value: undefined, error: incomplete })

    for (const key of ['o1', 'o2'])
      await node.entity(order, key).ask('place', { customer: 'ada', address: { city: 'Oslo' } })
    for (const watch of [exact, lenient])
      await soon(watch, { status: 'live', value: { total: 3, isComplete: true } })
  },
)
