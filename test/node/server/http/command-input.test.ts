// A command gets every value of a request's path, query and body, or the request is refused.
import { afterAll, expect, test } from 'vitest'
import { defineApp, defineCommand, param } from 'troupe'
import { serveInProcess } from '../../../support/serve.ts'

const echo = defineCommand({
  name: 'echo',
  summary: 'Return the input.',
  role: 'view',
  parameters: {
    id: param.text('id'),
    tag: param.repeated(param.option(param.text('tag'))),
    j: param.option(param.json('j')),
    file: param.option(param.content('file')),
    dryRun: param.flag('dry run'),
  },
  http: { method: 'POST', path: '/echo/:id' },
  run: (input) => input,
})
const service = await serveInProcess({ apps: [defineApp({ name: 'echo', commands: [echo] })] })
afterAll(() => service.stop())

async function post(url: string, body: object) {
  const response = await service.fetch(`/api/v1/echo/${url}`, { method: 'POST', body: JSON.stringify(body) })
  return [response.status, await response.json()]
}

test.each([
  ['a?dryRun=true', { dryRun: false }, /"dryRun".*query.*body/],
  ['a?tag=a', { tag: ['b'] }, /"tag"/],
  ['a', { id: 'b' }, /"id".*path.*body/],
  ['a?id=b', {}, /"id".*path.*query/],
  ['a?j=1', { j: null }, /"j"/],
  ['a?j=1&j=2', {}, /"j"/],
  ['a?j={"a":1', {}, /end of input/],
  ['a', { file: { base64: '!!a*b' } }, /not valid base64/],
])('refuses %s with %j', async (url, body, message) => {
  expect(await post(url, body)).toMatchObject([400, { error: { message: expect.stringMatching(message) } }])
})

test.each([
  ['a?dryRun&tag=a&id=a', { id: 'a', dryRun: true, tag: ['a'] }, { id: 'a', dryRun: true, tag: ['a'] }],
  ['a?dryRun=true', { dryRun: null }, { dryRun: true }],
  ['7', { id: 7 }, { id: '7' }],
  ['a?tag=a&tag=a&j=1&j=1', {}, { tag: ['a', 'a'], j: 1 }],
  ['a?j={a:1,b:2}', { j: { b: 2, a: 1 } }, { j: { a: 1, b: 2 } }],
  ['a?j=word', {}, { j: 'word' }],
])('accepts %s with %j', async (url, body, input) => {
  expect(await post(url, body)).toMatchObject([200, input])
})
