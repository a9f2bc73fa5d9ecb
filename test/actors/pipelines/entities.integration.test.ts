// Entities as a source and a sink, judged by `export`.
import { cpSync, rmSync } from 'node:fs'
import { defineApp, defineEntity } from 'troupe'
import { connect } from 'troupe/client'
import { validatePipeline } from 'troupe/pipelines'
import { expect, test } from 'vitest'
import { freePort } from '../../support/programs.ts'
import { serveInProcess } from '../../support/serve.ts'
import { project } from './fixtures.ts'
import { app, nextRelease, order } from './order-app.ts'

const endpointOf = ({ url, token }: any) => ({ connector: 'entities', url, token, type: 'order' })

test('a table equals the export after writes, an erasure, compaction, a restart, a restore and a release', async () => {
  const local = project()
  const options = { data: local.path('service'), http: { listen: `127.0.0.1:${await freePort()}` } }
  const table = { path: 'w.duckdb', table: 'orders' }
  async function sync(service: any) {
    const run = await local.run({
      tasks: {
        a: { read: endpointOf(service) },
        b: { inputs: ['a'], write: { ...table, mode: 'upsert', key: ['_key'] } },
      },
    })
    expect(run.tasks.flatMap(({ fault }) => fault ?? [])).toEqual([])
    using client = connect(service.url, { token: service.token })
    const exported = await Array.fromAsync(
      client.stream<any>('export', { type: 'order' }),
      ({ key, state }) => ({ _key: key, ...state }),
    )
    expect(new Set((await local.read(table)).rows)).toEqual(new Set(exported))
    return JSON.stringify(run).includes('Reading every entity') ? 'all' : 'changes'
  }
  await using first = await serveInProcess({ ...options, apps: [app] })
  for (const key of ['007', '7', 'a/é', 'gone']) await first.node.entity(order, key).ask('add', { amount: 1 })
  expect(await sync(first)).toBe('all')
  await first.node.entity(order, '7').ask('add', { amount: 0.5 })
  await first.call('erase', { actor: 'order/gone' })
  await first.call('journal compact', {})
  expect(await sync(first)).toBe('changes')
  expect(await sync(first)).toBe('changes')
  await expect(local.read({ ...endpointOf(first), token: 'wrong' })).rejects.toMatchObject({
    code: expect.stringMatching(/^(auth|credentials)-/),
  })
  await first.stop()
  cpSync(options.data, local.path('backup'), { recursive: true })
  await using restarted = await serveInProcess({ ...options, apps: [app] })
  await restarted.node.entity(order, 'lost').ask('add', { amount: 1 })
  expect(await sync(restarted)).toBe('changes')
  await restarted.stop()
  options.data = local.path('backup')
  await using restored = await serveInProcess({ ...options, apps: [app] })
  // The journal grows past the stored position again.
  for (const key of 'abcdefghijklmnop') await restored.node.entity(order, key).ask('add', { amount: 1 })
  expect(await sync(restored)).toBe('all')
  await restored.stop()
  await using second = await serveInProcess({ ...options, apps: [nextRelease()] })
  expect(await sync(second)).toBe('all')
  expect(Object.keys((await local.read({ ...endpointOf(second), fields: ['due'] })).rows[0])).toEqual([
    '_key',
    '_change',
    'due',
  ])
})

test('sends each row once, and rejects the rows that accepts refuses', async () => {
  await using service = await serveInProcess({ apps: [app] })
  const local = project({ 'in.csv': 'line,id,amount\n1,a,2\n2,a,2\n3,b,-1\n4,,1\n' })
  const write = { ...endpointOf(service), message: 'add', entityKey: 'id' }
  for (const rejectedMax of [0, 2]) {
    const run = await local.run({
      tasks: {
        a: { read: { path: 'in.csv' } },
        b: { inputs: ['a'], rejectedMax, write: { ...write, idempotencyKey: ['line'] } },
      },
    })
    expect(JSON.stringify(run)).toContain('2 rows were rejected')
    expect(run).toMatchObject({ status: rejectedMax === 0 ? 'failed' : 'succeeded', rowsWritten: 2 })
    await local.write(write, [{ id: 'c', amount: 1 }], { loadId: 'same' })
  }
  expect((await local.read(endpointOf(service))).rows.slice(1)).toMatchObject([
    { _key: 'a', total: 4 },
    { _key: 'c', total: 1 },
  ])
  await expect(local.write({ ...write, message: 'ad' }, [{ id: 'a' }])).rejects.toMatchObject({
    code: 'message-unknown',
  })
})

test('does not repeat the sent rows when a file is corrected after a failed run', async () => {
  await using service = await serveInProcess({ apps: [app] })
  const local = project({ 'in.csv': 'id,amount\na,1\na,-2\n' })
  const write = { ...endpointOf(service), message: 'add', entityKey: 'id' }
  const run = (rejectedMax: number) =>
    local.run({ tasks: { a: { read: { path: 'in.csv' } }, b: { inputs: ['a'], rejectedMax, write } } })
  expect(await run(0)).toMatchObject({ status: 'failed', rowsWritten: 1 })
  local.put('in.csv', 'id,amount\na,1\na,2\n')
  expect(await run(1)).toMatchObject({ status: 'succeeded', number: 1, rowsRejected: 1 })
  expect((await local.read(endpointOf(service))).rows[1]).toMatchObject({ total: 1 })
})

test('refuses to continue a load whose sent rows have moved, and does not send NaN as null', async () => {
  await using service = await serveInProcess({ apps: [app] })
  const local = project()
  const write = { ...endpointOf(service), message: 'add', entityKey: 'id' }
  const send = (...amounts: number[]) =>
    local.write(
      write,
      amounts.map((amount) => ({ id: 'a', amount })),
      { loadId: 'same' },
    )
  await send(1, -2, 4)
  await expect(send(1, 4)).rejects.toMatchObject({ code: 'source-edited' })
  await send(1, 2, 4)
  await local.write(write, [{ id: 'a', amount: 8, weight: Number.NaN }])
  expect((await local.read(endpointOf(service))).rows[1]).toMatchObject({ total: 7 })
})

test('follows fields that change their type, and refuses to continue a lost table', async () => {
  const note = defineEntity('order', {
    state: () => ({}),
    on: { set: ({ state }, fields: object) => void Object.assign(state, fields) },
  })
  await using service = await serveInProcess({ apps: [defineApp({ name: 'notes', entities: [note] })] })
  const local = project()
  const table = { path: 'w.duckdb', table: 't' }
  const set = (key: string, fields: object) => service.node.entity(note, key).ask('set', fields)
  const pipelineOf = (read = {}, key = '_key') => ({
    name: 'test',
    tasks: {
      a: { read: { ...endpointOf(service), ...read } },
      b: { inputs: ['a'], write: { ...table, mode: 'upsert', key: [key] } },
    },
  })
  const sync = (read = {}) => local.run(pipelineOf(read))
  await set('a', { age: 3, tags: [1] })
  expect(JSON.stringify((await validatePipeline(pipelineOf({}, 'age'))).issues)).toContain('key: [_key]')
  expect(await sync()).toMatchObject({ rowsRead: 1, rowsWritten: 1 })
  await set('a', { age: 'three' })
  await set('b', { tags: '12' })
  await sync()
  expect(new Set((await local.read(table)).rows)).toEqual(
    new Set([
      { _key: 'a', age: 'three', tags: [1] },
      { _key: 'b', age: null, tags: '12' },
    ]),
  )
  rmSync(local.path(table.path))
  expect(JSON.stringify(await sync())).toContain('lacks the rows of earlier runs')
})

const upsertsOnly = `SELECT _key, 1 AS amount FROM a WHERE _change = 'upsert'`

test.for([
  ['SELECT _key, 1 AS amount FROM a', 'rows-lost'],
  [upsertsOnly, undefined],
])('a captured delete becomes no message after %s', async ([sql, code]) => {
  await using source = await serveInProcess({ apps: [app] })
  await using target = await serveInProcess({ apps: [app] })
  const local = project()
  const write = { ...endpointOf(target), message: 'add', entityKey: '_key' }
  const run = (query) =>
    local.run({
      tasks: {
        a: { read: endpointOf(source) },
        b: { inputs: ['a'], sql: query },
        c: { inputs: ['b'], write },
      },
    })
  await source.node.entity(order, 'gone').ask('add', { amount: 1 })
  expect((await run(upsertsOnly)).status).toBe('succeeded')
  await source.call('erase', { actor: 'order/gone' })
  expect((await run(sql)).fault?.code).toBe(code)
  expect((await local.read(endpointOf(target))).rows.slice(1)).toMatchObject([{ _key: 'gone', total: 1 }])
})
