import { Ajv2020 } from 'ajv/dist/2020.js'
import { afterAll, expect, test } from 'vitest'
import { z } from 'zod'
import { defineApp, defineEntity } from 'troupe'
import { serveInProcess } from '../../../support/serve.ts'
import { app } from './shop-api-app.ts'

const service = await serveInProcess({ apps: [app] })
afterAll(() => service.stop())
const document: any = await (await service.fetch('/api/v1/openapi.json?builtIn=false')).json()
const ask = (route: string, body: object, headers = {}) =>
  service.fetch(`/api/v1/actors/ask/${route}`, { method: 'POST', body: JSON.stringify(body), headers })

test('without the built-in routes, it lists exactly the exposed messages', () => {
  expect(Object.keys(document.paths).toSorted()).toEqual(
    ['cart/add', 'cart/count', 'order/signal', 'order/start'].map((route) => `/api/v1/actors/ask/${route}`),
  )
})

test.each([
  ['cart/add', { key: 'a/b é', payload: { article: 'tea', parts: [{ article: 'tin' }] } }, true],
  ['cart/add', { key: 'a', payload: { article: 'tea', parts: [{}] } }, false],
  ['cart/add', { key: 'a' }, false],
  ['cart/count', { key: 'a' }, true],
  ['cart/count', {}, false],
  ['cart/count', { key: 'a', message: 'hidden' }, false],
  ['order/start', { key: 'a', payload: { total: 1 } }, true],
  ['order/start', { key: 'b', payload: { total: '1' } }, false],
])('the document and the server agree on %s with %j', async (route, body, isValid) => {
  const { schema } =
    document.paths[`/api/v1/actors/ask/${route}`].post.requestBody.content['application/json']
  expect(new Ajv2020({ strict: false }).validate({ ...schema, components: document.components }, body)).toBe(
    isValid,
  )
  expect((await ask(route, body)).ok).toBe(isValid)
})

test('the routes apply idempotency keys and access rules', async () => {
  const [{ name }] = document.paths['/api/v1/actors/ask/cart/add'].post.parameters
  const add = async () =>
    (await ask('cart/add', { key: 'once', payload: { article: 'tea' } }, { [name]: 'k' })).json()
  expect([await add(), await add()]).toMatchObject([{ reply: 1 }, { reply: 1 }])
  expect((await ask('cart/hidden', { key: 'a' }, { authorization: '' })).status).toBe(401)
})

test('describes a payload that has a date, and a part whose ID has a slash', async () => {
  const place = z.object({ city: z.string() }).meta({ id: 'geo/Place' })
  const trip = defineEntity('trip', {
    state: () => ({}),
    accepts: { plan: z.object({ at: z.coerce.date(), place }) },
    on: { plan: () => true },
  })
  const trips = defineApp({
    name: 'trips',
    entities: [trip],
    access: { trip: { role: 'user', messages: ['plan'] } },
  })
  const other = await serveInProcess({ apps: [trips] })
  const { paths, components }: any = await other
    .fetch('/api/v1/openapi.json?builtIn=false')
    .then((response) => response.json())
    .finally(() => other.stop())
  const { schema } = paths['/api/v1/actors/ask/trip/plan'].post.requestBody.content['application/json']
  const validate = new Ajv2020({ strict: false }).compile({ ...schema, components })
  expect(
    ['Oslo', 1].map((city) => validate({ key: 'a', payload: { at: '2026-01-01', place: { city } } })),
  ).toEqual([true, false])
})

test('numbers the operations whose names a generator would merge', async () => {
  const box = defineEntity('box', { state: () => ({}), on: { 'a-b': () => 1, a_b: () => 2 } })
  const access = { box: { role: 'user', messages: ['a-b', 'a_b'] } } as const
  const other = await serveInProcess({ apps: [defineApp({ name: 'boxes', entities: [box], access })] })
  const { paths }: any = await other
    .fetch('/api/v1/openapi.json?builtIn=false')
    .then((response) => response.json())
    .finally(() => other.stop())
  expect(Object.values<any>(paths).map(({ post }) => post.operationId)).toEqual([
    'ask_box_a-b',
    'ask_box_a_b_2',
  ])
})
