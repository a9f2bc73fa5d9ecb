// Native errors, ids and usage pass through, users have their own budgets, and stored responses share their history.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import OpenAI from 'openai'
import { startService } from 'troupe'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { startStrictProvider } from './strict-providers.ts'

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 })
let service, provider, script, last
const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-native-'))
const chat = { model: 'openai', max_tokens: 5, messages: [{ role: 'user', content: 'Hi' }] }

async function client(name, limits) {
  const { key } = await service.node.apps.call('gateway key create', { name, ...limits })
  return new OpenAI({ baseURL: `${service.url}/v1`, apiKey: key })
}

beforeAll(async () => {
  provider = await startStrictProvider((body, _, response) => script((last = body), response))
  const { url } = provider
  const providers = {
    openai: { type: 'openai', url },
    anthropic: { type: 'anthropic', url },
    slow: { url, timeoutMs: 500 },
  }
  const price = { input: 0, output: 1_000, tools: { web_search: 0.01 } }
  const models = Object.fromEntries(
    Object.keys(providers).map((name) => [name, { targets: [{ provider: name, model: 'm', price }] }]),
  )
  service = await startService({
    apps: ['gateway'],
    config: { gateway: { providers, models } },
    threads: 0,
    data: folder.path,
    http: { listen: '127.0.0.1:0' },
  })
})
afterAll(async () => {
  await service?.stop()
  await provider.close()
  folder.remove()
})

test.each([
  [
    400,
    {
      message: "Invalid value: 'insufficient funds'",
      type: 'invalid_request_error',
      param: 'stop',
      code: null,
    },
  ],
  [403, { message: 'Refused', code: 403, metadata: { flagged_input: 'rude' } }],
])('returns a request error %i with all its fields, and keeps the circuit closed', async (status, error) => {
  const { completions } = (await client(`error${status}`)).chat
  script = (_, response) => void response.writeHead(status).end(JSON.stringify({ error }))
  for (let round = 0; round < 5; round++)
    await expect(completions.create(chat)).rejects.toMatchObject({ status, error })
})

test('buys an answer that times out only once', async () => {
  script = () => undefined
  await expect((await client('slow')).chat.completions.create({ ...chat, model: 'slow' })).rejects.toThrow(
    'no data',
  )
  expect(await service.node.apps.call('gateway usage ls', { key: 'slow' })).toMatchObject([{ requests: 1 }])
})

test.each([
  ['web_search', '0.035', null],
  ['other', '0.015', 'true'],
])('sums iterations and the fees of %s', async (name, cost, estimate) => {
  const own = { input_tokens: 1, output_tokens: 5 }
  const iterations = [
    { type: 'compaction', input_tokens: 9, output_tokens: 10 },
    { type: 'message', ...own },
  ]
  script = () => ({
    text: 'Yes',
    usage: { ...own, iterations, server_tool_use: { [`${name}_requests`]: 2 } },
  })
  const { headers } = await (
    await client(name)
  ).chat.completions
    .create({ ...chat, model: 'anthropic' })
    .asResponse()
  expect([headers.get('x-troupe-cost-usd'), headers.get('x-troupe-estimate')]).toEqual([cost, estimate])
})

test('holds a budget for each user under concurrency', async () => {
  script = () => ({ text: 'Yes' })
  const { completions } = (await client('users', { userBudget: 0.01 })).chat
  await Promise.allSettled(
    ['a', 'a', 'a', 'a', 'b'].map((user) => completions.create({ ...chat, safety_identifier: user })),
  )
  const rows = await service.node.apps.call('gateway usage ls', { key: 'users' })
  expect(Object.fromEntries(rows.map(({ user, spentUsd }) => [user, spentUsd]))).toEqual({
    a: 0.01,
    b: 0.005,
  })
})

test('continues after an earlier response is deleted', async () => {
  script = () => ({ text: 'Yes' })
  const { responses } = await client('stored')
  const after = (id, input = 'More') => ({ model: 'openai', previous_response_id: id, input })
  const long = '😀a'.repeat(1_400_000)
  const first = await responses.create(after(undefined, long))
  const second = await responses.create(after(first.id))
  await responses.delete(first.id)
  await responses.compact(after(second.id, 'Last'))
  expect(last.input.map(({ content }) => content === long || (content[0].text ?? content))).toEqual([
    true,
    'Yes',
    'More',
    'Yes',
    'Last',
  ])
  await expect(responses.create(after(first.id))).rejects.toMatchObject({ status: 400 })
  const other = (await client('stranger')).responses
  await expect(other.create(after(second.id))).rejects.toMatchObject({ status: 400 })
})

test.each([
  ['messages', 4, 2],
  ['messages', undefined, 1],
  ['responses', 4, 2],
  ['responses', undefined, 1],
])('holds a budget when concurrent %s use all of %s searches', async (api, limit, served) => {
  const name = `${api}-${limit}`
  const openai = await client(name, { budget: 0.1 })
  const invoice = []
  script = ({ tools, max_tool_calls }) => {
    const calls = tools[0].max_uses ?? max_tool_calls ?? 100
    invoice.push(calls)
    return {
      text: 'Yes',
      usage: { input_tokens: 1, output_tokens: 5, server_tool_use: { web_search_requests: calls } },
    }
  }
  const body =
    api === 'messages'
      ? {
          ...chat,
          model: 'anthropic',
          tools: [{ type: 'web_search_20250305', name: 'web_search', max_uses: limit }],
        }
      : {
          model: 'openai',
          input: 'Hi',
          max_output_tokens: 5,
          tools: [{ type: 'web_search' }],
          max_tool_calls: limit,
        }
  await Promise.allSettled(Array.from({ length: 6 }, () => openai.post(`/${api}`, { body })))
  expect(invoice).toEqual(Array.from({ length: served }, () => limit ?? 9))
  await (await client(`${name}-unlimited`)).post(`/${api}`, { body })
  expect(invoice.at(-1)).toBe(limit ?? 100)
})

test('holds a budget when concurrent requests are compacted', async () => {
  const own = { input_tokens: 1, output_tokens: 5 }
  const iterations = ['compaction', 'message'].map((type) => ({ type, ...own }))
  script = () => ({ text: 'Yes', usage: { ...own, iterations } })
  const openai = await client('compacted', { budget: 0.025 })
  const body = { ...chat, model: 'anthropic', context_management: { edits: [{ type: 'compact_20260112' }] } }
  await Promise.allSettled(Array.from({ length: 6 }, () => openai.post('/messages', { body })))
  expect(await service.node.apps.call('gateway usage ls', { key: 'compacted' })).toMatchObject([
    { spentUsd: 0.02 },
  ])
})
