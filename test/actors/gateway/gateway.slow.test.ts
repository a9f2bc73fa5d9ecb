// The gateway between both official SDKs and scripted providers.
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import Anthropic from '@anthropic-ai/sdk'
import OpenAI from 'openai'
import { startScriptedProvider } from 'troupe/gateway'
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { appConfiguration } from '../../../node/service/configuration.ts'
import { serveInProcess } from '../../support/serve.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 120_000 })
let service, provider, script, seen
let keys = 0
const messages = [{ role: 'user', content: 'Hello' }]
const schema = { type: 'object', properties: { city: { type: 'string' } } }
const partial = 'data: {"id":"1","choices":[{"index":0,"delta":{"role":"assistant","content":"Hi"}}]}\n\n'

function anthropicReply(request, response) {
  const block = request.tools
    ? { type: 'tool_use', id: 't1', name: 'weather', input: { city: 'Омск' } }
    : { type: 'text', text: 'Hi there' }
  const stop_reason = request.tools ? 'tool_use' : 'end_turn'
  const message = {
    id: 'm',
    type: 'message',
    role: 'assistant',
    model: 'claude',
    content: [],
    usage: { input_tokens: 10, output_tokens: 5 },
  }
  if (!request.stream) return void response.end(JSON.stringify({ ...message, content: [block], stop_reason }))
  const deltas = request.tools
    ? ['{"city":', '"Омск"}'].map((partial_json) => ({ type: 'input_json_delta', partial_json }))
    : [{ type: 'text_delta', text: block.text }]
  const events = [
    { type: 'message_start', message },
    {
      type: 'content_block_start',
      index: 0,
      content_block: { ...block, ...(request.tools ? { input: {} } : { text: '' }) },
    },
    { type: 'ping' },
    ...deltas.map((delta) => ({ type: 'content_block_delta', index: 0, delta })),
    { type: 'content_block_stop', index: 0 },
    { type: 'message_delta', delta: { stop_reason }, usage: { output_tokens: 5 } },
    { type: 'message_stop' },
  ]
  const bytes = Buffer.from(
    events.map((event) => `event: ${event.type}\r\ndata: ${JSON.stringify(event)}\r\n\r\n`).join(''),
  )
  for (let start = 0; start < bytes.length; start += 7) response.write(bytes.subarray(start, start + 7))
  response.end()
}

const outages = {
  error: (response) => response.writeHead(500).end(),
  unauthorized: (response) => response.writeHead(401).end(),
  reset: (response) => response.destroy(),
  html: (response) => response.end('<html>'),
  silent: () => {},
}

beforeEach(() => {
  seen = []
  script = (request) => (request.tools ? { tool: 'weather', input: { city: 'Омск' } } : 'Hi there')
})
beforeAll(async () => {
  provider = await startScriptedProvider((request, response) => {
    if (request.input)
      return void response.end(
        JSON.stringify({ data: [{ index: 0, embedding: [1, 0] }], usage: { prompt_tokens: 2 } }),
      )
    seen.push(request)
    if (request.model in outages) return void outages[request.model](response)
    return response.req.url === '/v1/messages' ? anthropicReply(request, response) : script(request, response)
  })
  const { url } = provider
  const target = (model, more = {}) => ({
    provider: 'open',
    model,
    price: { input: 0, output: 1_000 },
    ...more,
  })
  const models = {
    gpt: { targets: [target('gpt')] },
    claude: { targets: [target('claude', { provider: 'anthropic' })] },
    cheap: {
      strategy: 'cost',
      targets: [target('large'), target('small', { price: { input: 0, output: 1 } })],
    },
    auto: {
      targets: [target('large', { complexity: 'complex' }), target('small', { complexity: 'simple' })],
    },
    spread: { strategy: 'balance', targets: [target('a'), target('b')] },
    ...Object.fromEntries(
      Object.keys(outages).map((name) => [
        name,
        { targets: [target(name, name === 'silent' ? { provider: 'short' } : {}), target('gpt')] },
      ]),
    ),
  }
  const providers = {
    open: { url, apiKey: 'sk-upstream', models: ['limited', 'cut', 'absent'] },
    short: { url, timeoutMs: 100 },
    anthropic: { type: 'anthropic', url },
  }
  service = await serveInProcess({
    apps: ['gateway'],
    config: {
      gateway: {
        providers,
        models,
        breaker: { openMs: 600_000 },
        cache: { embedder: { url, model: 'constant' } },
      },
    },
  })
})
afterAll(async () => {
  await service?.stop()
  await provider.close()
})

async function client(options = {}) {
  const { key: apiKey, name } = await service.call('gateway key create', {
    name: `key${keys++}`,
    cache: 'off',
    ...options,
  })
  const openai = new OpenAI({ apiKey, baseURL: `${service.url}/v1`, maxRetries: 0 })
  const anthropic = new Anthropic({ apiKey, authToken: null, baseURL: service.url, maxRetries: 0 })
  const ask = (content = 'Hello', more = {}) =>
    openai.chat.completions.create({ model: 'gpt', messages: [{ role: 'user', content }], ...more })
  const account = async () => (await service.call('gateway key ls', {})).find((key) => key.name === name)
  return { name, apiKey, openai, anthropic, ask, account }
}

describe.each([
  ['gpt', false],
  ['gpt', true],
  ['claude', false],
  ['claude', true],
])('model %s, streaming %s', (model, isStream) => {
  test('serves text, tools and usage to the OpenAI SDK', async () => {
    const { completions } = (await client()).openai.chat
    const send = (body) =>
      isStream
        ? completions.stream({ ...body, stream_options: { include_usage: true } }).finalChatCompletion()
        : completions.create(body)
    const [choice] = (
      await send({
        model,
        messages,
        tools: [{ type: 'function', function: { name: 'weather', parameters: schema } }],
      })
    ).choices
    expect(choice).toMatchObject({
      finish_reason: 'tool_calls',
      message: { tool_calls: [{ function: { name: 'weather', arguments: '{"city":"Омск"}' } }] },
    })
    const reply = await send({
      model,
      messages: [...messages, choice.message, { role: 'tool', tool_call_id: 't1', content: 'snow' }],
    })
    expect(reply).toMatchObject({
      choices: [{ message: { content: 'Hi there' } }],
      usage: { total_tokens: 15 },
    })
    expect(seen[1].messages[2]).toMatchObject(
      model === 'gpt' ? { role: 'tool' } : { role: 'user', content: [{ tool_use_id: 't1' }] },
    )
  })

  test('serves text, tools and usage to the Anthropic SDK', async () => {
    const { anthropic } = await client()
    const send = (body) =>
      isStream ? anthropic.messages.stream(body).finalMessage() : anthropic.messages.create(body)
    const first = await send({
      model,
      max_tokens: 9,
      messages,
      tools: [{ name: 'weather', input_schema: schema }],
    })
    expect(first).toMatchObject({
      stop_reason: 'tool_use',
      content: [{ name: 'weather', input: { city: 'Омск' } }],
    })
    const result = { role: 'user', content: [{ type: 'tool_result', tool_use_id: 't1', content: 'snow' }] }
    const reply = await send({
      model,
      max_tokens: 9,
      messages: [...messages, { role: 'assistant', content: first.content }, result],
    })
    expect(reply).toMatchObject({
      content: [{ text: 'Hi there' }],
      usage: { input_tokens: 10, output_tokens: 5 },
    })
    expect(seen[1].messages[2]).toEqual(
      model === 'gpt' ? { role: 'tool', tool_call_id: 't1', content: 'snow' } : result,
    )
  })
})

test('translates images and structured output in both directions', async () => {
  const { ask, anthropic } = await client()
  const part = { type: 'image_url', image_url: { url: 'data:image/png;base64,AAAA' } }
  const response_format = { type: 'json_schema', json_schema: { name: 'output', schema } }
  const native = {
    messages: [
      {
        role: 'user',
        content: [{ type: 'image', source: { type: 'base64', media_type: 'image/png', data: 'AAAA' } }],
      },
    ],
    output_config: { format: { type: 'json_schema', schema } },
  }
  await ask([part], { model: 'claude', response_format })
  await anthropic.messages.create({ model: 'gpt', max_tokens: 9, ...native })
  expect(seen).toMatchObject([native, { messages: [{ content: [part] }], response_format }])
})

test('serves embeddings and the allowed models until the key is revoked', async () => {
  const { name, ask, openai, anthropic } = await client({ model: ['gpt'], cache: 'exact' })
  expect(
    (await openai.embeddings.create({ model: 'gpt', input: 'a', encoding_format: 'float' })).data[0]
      .embedding,
  ).toEqual([1, 0])
  for (const sdk of [openai, anthropic]) expect((await sdk.models.list()).data).toMatchObject([{ id: 'gpt' }])
  await expect(ask('a', { model: 'claude' })).rejects.toBeInstanceOf(OpenAI.NotFoundError)
  await ask()
  await service.call('gateway key revoke', { name })
  await expect(ask()).rejects.toBeInstanceOf(OpenAI.AuthenticationError)
  await expect(anthropic.models.list()).rejects.toMatchObject({
    error: { type: 'error', error: { type: 'authentication_error' } },
  })
})

test('refuses malformed requests and relays rejections without the provider key', async () => {
  const { ask } = await client()
  const deep = JSON.parse('['.repeat(100) + ']'.repeat(100))
  for (const bad of [
    { messages: [null] },
    { max_tokens: -1 },
    { model: 3 },
    { deep },
    { model: 'claude', tools: [{}] },
  ])
    await expect(ask('a', bad)).rejects.toMatchObject({ status: 400 })
  script = (_, response) =>
    void response
      .writeHead(400)
      .end('{"error":{"message":"sk-upstream: too long","code":"context_length_exceeded"}}')
  await expect(ask()).rejects.toMatchObject({
    code: 'context_length_exceeded',
    message: expect.stringContaining('…: too long'),
  })
  expect(seen).toHaveLength(1)
})

test.each(Object.keys(outages))('falls back and opens the circuit: %s', async (model) => {
  const { ask, openai } = await client()
  for (let round = 0; round < 3; round++) {
    await ask('a', { model })
    expect(await openai.chat.completions.stream({ model, messages }).finalContent()).toBe('Hi there')
  }
  expect(
    (await service.call('gateway status', {})).targets.find((target) => target.model === model),
  ).toMatchObject({ circuit: 'open', requests: 3 })
})

test('routes by cost, complexity and weight', async () => {
  const { ask } = await client()
  await ask('a', { model: 'cheap' })
  await ask('a', { model: 'auto' })
  await ask('a'.repeat(5_000), { model: 'auto' })
  expect(seen.splice(0).map(({ model }) => model)).toEqual(['small', 'small', 'large'])
  await Promise.all(Array.from({ length: 40 }, () => ask('a', { model: 'spread' })))
  expect(new Set(seen.map(({ model }) => model)).size).toBe(2)
})

test('waits longer than the Keep-Alive timeout for a response on a pooled connection', async () => {
  const { ask } = await client()
  const sockets = new Set()
  script = async (_, response) => {
    sockets.add(response.setHeader('connection', 'keep-alive').setHeader('keep-alive', 'timeout=2').socket)
    if (seen.length > 1) await sleep(1_300)
    return 'Slow'
  }
  await ask()
  await ask()
  expect([seen.length, sockets.size]).toEqual([2, 1])
})

test('tells only the caller why a provider failed', async () => {
  const { ask } = await client()
  script = (_, response) => void response.writeHead(404).end('{"error":"pull the model first"}')
  await expect(ask('a', { model: 'absent' })).rejects.toThrow('404 pull the model first')
  expect(JSON.stringify(await service.call('gateway status', {}))).not.toContain('pull the model')
})

test('keeps streamed tool calls apart when they share an index', async () => {
  const { anthropic } = await client()
  const choices = [
    ...['a', 'b'].map((id) => ({
      delta: { tool_calls: [{ index: 0, id, function: { name: 'weather', arguments: `{"city":"${id}"}` } }] },
    })),
    { delta: {}, finish_reason: 'tool_calls' },
  ]
  const events = [...choices.map((choice) => JSON.stringify({ choices: [choice] })), '[DONE]']
  script = (_, response) => void response.end(events.map((data) => `data: ${data}\n\n`).join(''))
  const { content } = await anthropic.messages
    .stream({ model: 'gpt', max_tokens: 9, messages })
    .finalMessage()
  expect(content.map(({ input }) => input.city)).toEqual(['a', 'b'])
})

test('honours Retry-After', async () => {
  const { ask } = await client()
  script = (_, response) => void response.writeHead(429, { 'retry-after': '120' }).end()
  for (let round = 0; round < 2; round++) {
    const error = await ask('a', { model: 'limited' }).catch((caught) => caught)
    expect([error.status, error.headers.get('retry-after') > 60]).toEqual([429, true])
  }
  expect(seen).toHaveLength(1)
})

test('reports a truncated stream and caches only complete ones', async () => {
  const { openai, anthropic } = await client({ cache: 'always' })
  const body = { model: 'cut', max_tokens: 9, messages }
  script = (_, response) => void response.end(partial)
  await expect(openai.chat.completions.stream(body).finalContent()).rejects.toThrow('truncated')
  await expect(anthropic.messages.stream(body).finalMessage()).rejects.toThrow('truncated')
  script = () => 'All of it'
  for (let round = 0; round < 2; round++)
    expect(await openai.chat.completions.stream(body).finalContent()).toBe('All of it')
  expect(seen).toHaveLength(3)
})

test('cancels the upstream call when the client disconnects', async () => {
  const { ask, account } = await client({ budget: 10 })
  const closed = Promise.withResolvers()
  script = (_, response) => void response.on('close', closed.resolve).write(partial)
  for await (const chunk of await ask('a', { stream: true })) if (chunk) break
  await closed.promise
  await expect.poll(account, { timeout: 20_000 }).toMatchObject({ reservedUsd: 0, spentUsd: 0.001 })
})

test.each([
  [{ budget: 0.01 }, 402],
  [{ rpm: 2 }, 429],
])('holds %o under concurrency', async (limits, status) => {
  const { ask, account } = await client(limits)
  const results = await Promise.allSettled(Array.from({ length: 30 }, () => ask('a', { max_tokens: 5 })))
  expect(results.filter(({ reason }) => reason?.status === status)).toHaveLength(28)
  expect(seen).toHaveLength(2)
  await expect.poll(account, { timeout: 20_000 }).toMatchObject({ spentUsd: 0.01, reservedUsd: 0 })
})

test('redacts personal data and keeps different people apart in the cache', async () => {
  const { ask } = await client({ redact: true, cache: 'semantic' })
  for (const user of ['ada', 'bob', 'ada']) await ask(`Write to ${user}@example.com`)
  expect(seen).toHaveLength(2)
  expect(JSON.stringify([seen, await service.call('gateway requests', {})])).not.toContain('example.com')
})

test('scopes the caches by tenant, model, parameters and literals', async () => {
  const { ask } = await client({ cache: 'semantic' })
  const other = await client({ cache: 'semantic' })
  const cacheOf = async (request) => (await request.withResponse()).response.headers.get('x-troupe-cache')
  const prompt = 'Who won in 2024?'
  await ask(prompt)
  expect(await cacheOf(ask(prompt))).toBe('exact')
  expect(await cacheOf(ask('Who was the winner in 2024?'))).toBe('semantic')
  const misses = [
    other.ask(prompt),
    ask(prompt, { temperature: 1 }),
    ask(prompt, { model: 'claude' }),
    ask('Who won in 2025?'),
    ask('Who won before 2024?'),
    ask('Who never won in 2024?'),
    ask('Who won 🏀 in 2024?'),
    ask('Who won ฟุตบอล in 2024?'),
  ]
  for (const request of misses) expect(await cacheOf(request)).toBe('miss')
})

test('starts with an empty configuration and says how to add a model', async () => {
  await using empty = await serveInProcess({ apps: ['gateway'] })
  await expect(empty.call('gateway chat', { model: 'gpt', prompt: 'a' })).rejects.toMatchObject({
    hint: expect.stringContaining('gateway.providers'),
  })
})

test('accepts the flags that its hints and guides suggest', async () => {
  const files = [
    'actors/agents/config.ts',
    'actors/gateway/gateway.ts',
    'docs/apps/agents/generation.md',
    'docs/apps/agents/gateway.md',
  ]
  const flags = new Set(files.map((file) => /--set '(gateway[^']+)'/.exec(readFileSync(file, 'utf8'))[1]))
  expect(flags.size).toBe(1)
  await using configured = await serveInProcess({ apps: ['gateway'], ...appConfiguration([...flags], {}) })
  expect((await configured.call('gateway status', {})).targets).toMatchObject([{ alias: 'qwen3' }])
})
