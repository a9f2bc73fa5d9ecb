// Queries on PostgreSQL, and from clients.
import { defineApp, startNode } from 'troupe'
import { connect } from 'troupe/client'
import { expect, test } from 'vitest'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { app as shop } from '../../../support/shop-app.ts'
import { secret } from '../../stores/postgres/servers.ts'
import { item, savedItem } from './item.ts'
import { QueryModel } from './query-model.ts'

test.skipIf(postgresBin() === undefined).each([item, savedItem])(
  '$name agrees with a scan on PostgreSQL while nodes come and go',
  async (definition) => {
    await using server = await startPostgres({ fsync: 'off' })
    const options = {
      store: { url: server.url, secret },
      load: [new URL('item.ts', import.meta.url).pathname],
    }
    const model = new QueryModel(definition, 3)
    await using reader = await startNode(options)
    for (let round = 0; round < 3; round++) {
      await using writer = await startNode(options)
      await model.write(writer, 40)
      await model.check(reader, 15)
      await model.write(reader, 10)
      await writer.stop()
      // As if the last updates had been lost in a crash, and then the whole index.
      if (round === 1) await server.query('delete from troupe.query_tables')
      await model.check(reader, 5)
    }
  },
)

test('a client sees only the entities that are exposed to it', async () => {
  const items = defineApp({
    name: 'items',
    entities: [item, savedItem],
    expose: [{ query: 'item', role: 'customer', where: (caller) => ({ a: caller.id }) }],
  })
  await using service = await serveInProcess({ apps: [shop, items] })
  await service.node.entity(item, 'own').ask('set', { a: 'as-customer', b: new Date(5) })
  await service.node.entity(item, 'foreign').ask('set', { a: 'someone', b: new Date(5) })
  using client = connect(service.url, { token: 'as-customer' })
  expect(await client.query('item', { where: { b: { gt: new Date(0) } }, count: true })).toEqual({
    rows: [{ key: 'own', fields: { a: 'as-customer', b: new Date(5) } }],
    total: 1,
    next: null,
    isComplete: true,
  })
  expect((await client.query('item', { where: { a: 'someone' } })).rows).toEqual([])
  await expect(client.query('savedItem')).rejects.toMatchObject({ code: 'access-denied' })
  const body = JSON.stringify({ type: 'item', query: { limit: 0, count: true } })
  expect(
    await (await service.fetch('/api/v1/entities/query', { method: 'POST', body })).json(),
  ).toMatchObject({
    total: 2,
  })
  const listed = await service.node.apps.call('query', {
    type: 'item',
    where: { b: { $date: new Date(5).toISOString() } },
  })
  expect(listed).toMatchObject({ rows: [{ key: 'foreign' }, { key: 'own' }] })
})
