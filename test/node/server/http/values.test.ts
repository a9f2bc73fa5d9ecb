// Replies and topic messages reach a client whole, or fail.
import { afterAll, expect, test } from 'vitest'
import { defineActor, defineApp, topic } from 'troupe'
import { box } from '../../../properties/boundary-app.ts'
import { serveInProcess } from '../../../support/serve.ts'

let reply: unknown
const source = defineActor('source', { on: { get: () => reply } })
const service = await serveInProcess({ apps: [defineApp({ name: 'values', entities: [source, box] })] })
afterAll(() => service.stop())
const client = service.client()

async function post(body: object = {}) {
  const init = { method: 'POST', body: JSON.stringify({ path: 'source/a', message: 'get', ...body }) }
  const result = await (await service.fetch('/api/v1/actors/ask', init)).json()
  return result.error?.code ?? result.reply
}

test('a JSON client keeps its tagged shapes, with all bytes', async () => {
  reply = [
    new Date(0),
    new Map([[1, new Set([2n])]]),
    new Uint8Array(40),
    { a: undefined, b: [undefined, NaN] },
  ]
  expect(await post()).toEqual([
    { $date: '1970-01-01T00:00:00.000Z' },
    { $map: [[1, { $set: [{ $bigint: '2' }] }]] },
    { $bytes: 40, hex: '00'.repeat(40) },
    { b: [null, { $number: 'NaN' }] },
  ])
})

test.each([
  ['long', Array.from({ length: 110_000 }, (_, id) => ({ id }))],
  ['deep', JSON.parse(`${'['.repeat(100)}${']'.repeat(100)}`)],
  ['wordy', 'x'.repeat(4_100_000)],
])('a %s reply is whole', async (_, value) => {
  reply = value
  const command = await service.call('ask', { actor: 'source/a', message: 'get' })
  for (const received of [await post(), await client.actor('source/a').ask('get'), command.reply])
    expect(JSON.stringify(received) === JSON.stringify(value)).toBe(true)
})

const cycle: unknown[] = []
cycle.push(cycle)

test.each([[{ run() {} }], [cycle], [new URL('http://localhost')]])(
  '%o is refused in both directions',
  async (value) => {
    const refused = { code: 'payload-unencodable' }
    reply = value
    expect(await post()).toBe(refused.code)
    await expect(client.actor('source/a').ask('get')).rejects.toMatchObject(refused)
    await expect(client.actor('box/a').ask('put', value)).rejects.toMatchObject(refused)
    const ended = Promise.withResolvers()
    await client.subscribe('odd', () => {}, ended.resolve).ready
    await topic('odd').publish(service.node, value)
    expect(await ended.promise).toMatchObject(refused)
  },
)

test('a client receives a ref as a handle, and cannot send one', async () => {
  const own = (await client.entity('box', 'a b').ask('own')) as any
  expect([own.path, (await own.ask('get')).key]).toEqual(['box/a%20b', 'a b'])
  expect(await post({ codec: 'exact', payload: { $ref: 'box/a' } })).toBe('request-invalid')
})

test.each(['Team A', 'café', '100%', '_x', 'a b/c'])(
  'the topic of the key "%s" is heard unencoded',
  async (key) => {
    const heard: unknown[] = []
    await client.subscribe(`box/${key}`, (message) => heard.push(message)).ready
    await client.entity('box', key).ask('put', 1)
    await topic(`box/${key}`).publish(service.node, 2)
    await expect.poll(() => heard).toEqual([1, 2])
  },
)

test('a topic works whatever its hash starts with', async () => {
  for (let index = 0; index < 200; index++) {
    const stop = await topic(`room/${index}`).listen(service.node, () => {})
    expect(await topic(`room/${index}`).publish(service.node, 'hello')).toBe(1)
    await stop()
  }
})

test.each([
  [{ expose: [{ path: 'box/*', messages: ['gett'], role: 'user' }] }, 'Did you mean "get"?'],
  [{ expose: [{ path: 'box/*', messages: ['get'], role: 'usr' }] }, 'Did you mean "user"?'],
  [{ topics: [{ topic: 'box/*', role: 'operator' }] }, 'Did you mean "operate"?'],
])('a misspelt exposure stops the start (%#)', async (rules, hint) => {
  const started = service.node.apps.add(defineApp({ name: 'misspelt', ...rules }))
  await expect(started).rejects.toMatchObject({ code: 'app-invalid', hint })
})
