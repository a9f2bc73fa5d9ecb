// SQL in reads and in the console, with the real engine in its process.
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { defineEntity, startNode, startService } from 'troupe'
import { connect } from 'troupe/client'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TypeCopy } from '../../../../node/features/sql/type-copy.ts'
import { account, app, calendar, customer } from './clinic.ts'

const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-sql-'))
let service: Awaited<ReturnType<typeof startService>>
let client: any
const read = (text: string, ...values: unknown[]) =>
  (service.node.apps as any).call('statement', { parts: text.split('?'), values })
const set = (key: string, state: object) => service.node.entity(customer, key).ask('set', state)
const book = (key: string, price: number) =>
  service.node.entity(calendar, 'day').ask('book', { customer: key, start: new Date(price), price })

beforeAll(async () => {
  vi.stubEnv('TROUPE_SQL_MEMORY_MIB', '200')
  service = await startService({
    apps: [app],
    threads: 0,
    data: folder.path,
    http: { listen: '127.0.0.1:0' },
  })
  client = connect(service.url, { token: service.token })
  for (const [at, name] of ['Zimmermann', 'Äbi', 'Müller', 'Łukasz Straße'].entries()) {
    await set(`c${at}`, { name })
    await book(`c${at}`, at + 0.5)
  }
  await client.call('sql', { statement: 'select count(*) from customer, calendar' })
})

afterAll(async () => {
  client.close()
  await service.stop()
  folder.remove()
})

test('a read joins, searches and sorts, and its watch follows the writes', async () => {
  const names = async (text?: string) => (await client.call('totals', { text })).map(({ name }) => name)
  expect(await names()).toEqual(['Äbi', 'Łukasz Straße', 'Müller', 'Zimmermann'])
  expect([await names('ULLER'), await names('lukasz strasse'), await names("' or 1=1 --")]).toEqual([
    ['Müller'],
    ['Łukasz Straße'],
    [],
  ])
  const watch = client.watchRead('totals', { text: 'abi' })
  await expect.poll(() => watch.state.value).toEqual([{ name: 'Äbi', total: 1.5 }])
  await book('c1', 2.25)
  await expect.poll(() => watch.state.value).toEqual([{ name: 'Äbi', total: 3.75 }])
  watch.close()
})

test('fold treats each letter alike, whatever the other letters of its text are', async () => {
  const differing = `select chr(code::integer) as letter from range(1, 1200) as t(code)
    where fold(letter) || 'ess' <> fold(letter || 'éß') or fold(letter) || 'e' <> fold(letter || 'é')`
  expect(await read(differing)).toEqual([])
  expect(await read("select fold('ÉMILE Ñ') as a, fold('Søren') as b, fold(null::text) as c")).toEqual([
    { a: 'emile n', b: 'soren', c: null },
  ])
})

test('a node loads the types with columns when it starts', async () => {
  using loaded = vi.spyOn(TypeCopy.prototype, 'load')
  using data = mkdtempDisposableSync(join(tmpdir(), 'troupe-sql-'))
  await using _ = await startNode({ apps: [app], threads: 0, data: data.path })
  await expect
    .poll(() => loaded.mock.settledResults.map(({ type }) => type))
    .toEqual(['fulfilled', 'fulfilled'])
  expect(loaded.mock.contexts.map((copy: any) => copy.definition.name)).toEqual(['customer', 'calendar'])
})

test('values keep their kinds, and a deleted entity has no row', async () => {
  const state = { name: 'x', points: 2n ** 70n, isActive: false, since: new Date(-5), notes: { a: [1] } }
  await set('a/b ü', { ...state, secret: 's' })
  const found = () =>
    read('select * from customer where _key in ? and since < ? and points > ?', ['a/b ü'], new Date(0), 1n)
  expect(await found()).toEqual([{ _key: 'a/b ü', ...state }])
  expect(
    await read('select count(*) as n, 1.50 as d, [1] as l, ? as none, ? as big from calendar', null, 2 ** 40),
  ).toEqual([{ n: 1, d: '1.50', l: [1], none: null, big: 2 ** 40 }])
  await service.node.entity(customer, 'a/b ü').ask('close')
  expect(await found()).toEqual([])
})

test('a value of another kind is refused with columns, and otherwise fails the statement until it is repaired', async () => {
  await expect(set('odd', { name: 5 })).rejects.toMatchObject({ code: 'state-unfit' })
  const add = (amount: any) => service.node.entity(account, 'odd').ask('add', amount)
  await add('5')
  await expect(read('from account')).rejects.toThrow(/"account\/odd".*"balance"/)
  expect(await read('select _key from calendar')).toHaveLength(1)
  await service.node.admin.erase('account/odd')
  expect(await read('from account')).toEqual([])
})

test('common table expressions are no tables', async () => {
  const recursive =
    'with recursive t(n) as (select 1 union all select n + 1 from t where n < 3), u as (from t) select max(n) as n from u'
  expect(await read(recursive)).toEqual([{ n: 3 }])
  expect(await read('with account as (select count(*) as n from account) from account')).toEqual([{ n: 0 }])
})

test.each([
  'delete from customer',
  'with d as (delete from customer returning 1) select * from d',
  'select 1; commit; select 2',
  "attach ':memory:' as other",
  'set threads = 4',
  "from read_text('package.json')",
  "from 'package.json'",
  'from duckdb_settings()',
  'from duckdb_tables',
  'from information_schema.tables',
  'from (with duckdb_tables as (select 1) from duckdb_tables), duckdb_tables',
  'from (describe customer)',
  "from query('select 1')",
  "select current_setting('threads')",
  'select random()',
  'select now()',
  'select current_date',
  'select age(since) from customer',
  'from customer using sample 1',
  'select 1 as a, 2 as a',
  'select secret from customer',
  'from cron',
  'selec',
])('a read may not run: %s', async (text) => {
  await expect(read(text)).rejects.toMatchObject({ code: 'query-invalid' })
})

test('the command lists the tables, and may use the clock', async () => {
  expect((await client.call('sql', {})).rows).toContainEqual({
    table: 'calendar_visits',
    columns: '_key string, _id integer, customer string, start date, price number',
  })
  expect(
    (await client.call('sql', { statement: 'select now() > since as is from customer limit 1' })).rows,
  ).toEqual([{ is: true }])
})

test('a runaway statement ends, and the next one is answered', async () => {
  await expect(read('from range(10001)')).rejects.toMatchObject({ code: 'query-too-large' })
  await expect(read("select repeat('x', 5000000)")).rejects.toMatchObject({ code: 'query-too-large' })
  await expect(read('select sum(hash(range)) from range(1000000000000)')).rejects.toMatchObject({
    code: 'query-timeout',
  })
  await expect(
    read("select length(repeat('x', 2000000000 + _id::int)) from calendar_visits"),
  ).rejects.toMatchObject({
    code: expect.stringMatching(/query-too-large|query-timeout/),
  })
  const statement = 'select count(*) as n from calendar'
  expect((await client.call('sql', { statement })).rows).toEqual([{ n: 1 }])
})

test('names that collide are refused', () => {
  const spec = { state: () => ({ name: '', Name: '' }), columns: {}, on: {} }
  expect(() => defineEntity('twice', spec)).toThrow(/"Name" occurs twice/)
})
