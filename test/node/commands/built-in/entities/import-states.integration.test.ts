// `import` is the inverse of `export`.
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { defineApp, defineEntity, startService } from 'troupe'
import { connect } from 'troupe/client'
import { toExactJson } from '../../../../../transports/codec/exact-json.ts'

const person = defineEntity('person', {
  version: 2,
  state: () => ({ name: '', age: 0, more: null as unknown }),
  upgrade: ({ years, ...old }: any) => ({ ...old, age: years }),
  index: ({ name }) => ({ initial: name.charAt(0) }),
  on: {
    get: ({ state }) => state,
    close: (self) => self.forget(),
    drop: ({ state }: any) => delete state.more,
  },
})
const shelf = defineEntity('shelf', { state: () => ({ tags: new Set() }), on: {} })
const log = defineEntity('log', { state: () => ({}), events: { noted() {} }, on: {} })

const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-import-'))
const file = join(folder.path, 'people.jsonl')
let service: Awaited<ReturnType<typeof startService>>
let client: any

function load(lines: unknown[], options = {}) {
  writeFileSync(
    file,
    lines.map((line) => (typeof line === 'string' ? line : JSON.stringify(line))).join('\n'),
  )
  return client.call('import', { type: 'person', file, ...options })
}

beforeAll(async () => {
  const apps = [defineApp({ name: 'people', entities: [person, shelf, log] })]
  service = await startService({
    apps,
    threads: 0,
    data: join(folder.path, 'data'),
    http: { listen: '127.0.0.1:0' },
  })
  client = connect(service.url, { token: service.token })
})

afterAll(async () => {
  client.close()
  await service.stop()
  folder.remove()
})

test('what is imported is indexed, exported alike, and skipped the next time', async () => {
  const values = [new Date(5), 2n ** 80n, new Set([1]), new Map([['a', 1]]), Uint8Array.of(1, 2)]
  const more = toExactJson(values, () => false)
  const lines = Array.from({ length: 600 }, (_, at) => ({
    key: `p${1_000 + at}`,
    version: 2,
    state: { name: 'Ada', age: at, more },
  }))
  expect(await load(lines, { dryRun: true })).toMatchObject({ entities: 600, created: 0 })
  expect(await load(lines.slice(0, 300))).toMatchObject({ created: 300 })
  expect(await load(lines)).toMatchObject({ created: 300, equal: 300, refused: [] })
  expect((await service.node.entity(person, 'p1000').ask('get')).more).toEqual(values)
  expect((await service.node.query(person, { where: { initial: 'A' }, count: true, limit: 0 })).total).toBe(
    600,
  )
  expect(
    await Array.fromAsync(await (service.node.apps as any).stream('export', { type: 'person' })),
  ).toEqual(lines)
})

test('another state needs --replace, an older one is upgraded, and an erased key stays erased', async () => {
  await load(['old', 'erased', 'closed'].map((key) => ({ key, state: { name: 'Bo' } })))
  await client.call('erase', { actor: 'person/erased' })
  await service.node.entity(person, 'closed').ask('close')
  const lines = ['old', 'erased', 'closed'].map((key) => ({
    key,
    version: 1,
    state: { name: 'Bo', years: 7, more: null },
  }))
  expect((await load(lines)).refused).toEqual([
    { line: 1, path: 'person/old', reason: 'different' },
    { line: 2, path: 'person/erased', reason: 'deleted' },
    { line: 3, path: 'person/closed', reason: 'deleted' },
  ])
  expect(await load(lines, { replace: true })).toMatchObject({ replaced: 1, deleted: 2 })
  expect(await service.node.entity(person, 'old').ask('get')).toEqual({ name: 'Bo', age: 7, more: null })
})

test.each([
  '{"key":',
  { key: 'first', state: {} },
  { key: 'k'.repeat(5_000), state: {} },
  { key: 'b', deleted: true },
  { key: 'b', state: [] },
  { key: 'b', state: { age: 'old' } },
  { key: 'b', state: { name: null } },
  { key: 'b', version: 3, state: {} },
  { key: 'b', state: { nmae: 'Bo' } },
  '{"key":"b","state":{"more":9007199254740993}}',
  ...['01.05.2024', '2024-02-30T00:00:00Z', '2024-05-01T00:30:00', 'unknown 1'].map(($date) => ({
    key: 'b',
    state: { more: { $date } },
  })),
])('a bad line is named, and nothing is imported: %#', async (line) => {
  await expect(load([{ key: 'first', state: {} }, line])).rejects.toMatchObject({
    code: 'import-refused',
    details: { line: 2 },
  })
  expect((await service.node.query(person, { keys: ['first'] })).rows).toEqual([])
})

test('a type with events is refused', async () => {
  await expect(load([], { type: 'log' })).rejects.toMatchObject({ code: 'import-refused' })
})

test('a list is no Set, and a file must be UTF-8', async () => {
  await expect(load([{ key: 'a', state: { tags: ['x'] } }], { type: 'shelf' })).rejects.toThrow('no Set')
  writeFileSync(file, '{"key":"ü","state":{}}', 'latin1')
  await expect(client.call('import', { type: 'person', file })).rejects.toMatchObject({
    hint: expect.stringContaining('UTF-8'),
  })
})

test('a deleted field stays deleted through an export and an import', async () => {
  await service.node.entity(person, 'zed').ask('drop')
  const lines = await Array.fromAsync<any>(
    await (service.node.apps as any).stream('export', { type: 'person' }),
  )
  const line = lines.find(({ key }) => key === 'zed')
  expect(await load([line, { ...line, key: 'copy' }])).toMatchObject({ equal: 1, created: 1 })
  expect(await service.node.entity(person, 'copy').ask('get')).toStrictEqual({ name: '', age: 0 })
})

test('an unused key gets the record and the index row that an active entity gets, without an activation', async () => {
  const { node } = service as any
  const { journal, codec } = node.runtime.host.durability
  const { tally } = node.entityManager.register.get('person')
  const states = [
    { name: 'Zoe', age: 1, more: null },
    { name: 'Zia', age: 2 },
    { age: 3, name: 'Zed', more: [{}] },
  ]
  const linesOf = (way) => states.map((state, at) => ({ key: `${way} ${at}`, state }))
  for (const { key } of linesOf('active')) await node.entity(person, key).ask('get')
  const { activated } = tally
  expect(await load([...linesOf('active'), ...linesOf('unused')])).toMatchObject({ created: 6 })
  expect(tally.activated).toBe(activated)
  const recordsOf = (way) =>
    Promise.all(
      linesOf(way).map(async ({ key }) =>
        (await journal.read(node.entity(person, key).path, 0, 9)).map(({ kind, seq, body }) => [
          kind,
          seq,
          codec.decode(body),
        ]),
      ),
    )
  expect(JSON.stringify(await recordsOf('unused'))).toBe(JSON.stringify(await recordsOf('active')))
  expect((await node.query(person, { where: { initial: 'Z' } })).rows).toHaveLength(6)
})
