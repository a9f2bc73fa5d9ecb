// Spend equals the invoice that the provider writes, with surcharges and with attempts that fail.
import Anthropic from '@anthropic-ai/sdk'
import fc from 'fast-check'
import OpenAI from 'openai'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { regionOfHost } from '../../../actors/gateway/providers/service.ts'
import { serveInProcess } from '../../support/serve.ts'
import { startStrictProvider } from './strict-providers.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 120_000 })
let service, provider, script
let keys = 0
const messages = [{ role: 'user', content: 'Hello' }]
const request = { max_tokens: 100, messages }
const rates = { input_cost_per_token: 1e-6, output_cost_per_token: 1e-5 }
const prices = {
  claude: { ...rates, provider_specific_entry: { us: 1.1, fast: 2 } },
  gpt: { ...rates, regional_processing_uplift_multiplier_eu: 1.25 },
  plain: rates,
}
const opening = (usage) =>
  `data: ${JSON.stringify({ type: 'message_start', message: { id: 'x', content: [], usage } })}\n\n`
const overloaded = 'data: {"type":"error","error":{"type":"overloaded_error"}}\n\n'
/** How a provider fails, and the input tokens that it then bills. */
const failures = {
  status: [(response) => response.writeHead(529).end(), 0],
  reset: [(response) => response.destroy(), 0],
  event: [(response) => response.end(opening() + overloaded), 0],
  counted: [(response) => response.end(opening({ input_tokens: 700 }) + overloaded), 700],
  truncated: [(response) => response.end(opening()), 'estimated'],
  silent: [() => {}, 'estimated'],
}

async function client(options = {}) {
  const { key: apiKey, name } = await service.call('gateway key create', { name: `key${keys++}`, ...options })
  const account = async () => (await service.call('gateway key ls', {})).find((key) => key.name === name)
  return {
    chat: new OpenAI({ apiKey, baseURL: `${service.url}/v1`, maxRetries: 0 }).chat.completions,
    anthropic: new Anthropic({ apiKey, authToken: null, baseURL: service.url, maxRetries: 0 }),
    async settled() {
      await expect.poll(account, { timeout: 20_000 }).toMatchObject({ reservedUsd: 0 })
      return { ...(await account()), usage: await service.call('gateway usage ls', { key: name }) }
    },
  }
}

beforeAll(async () => {
  provider = await startStrictProvider((body, text, response) =>
    body.model in failures ? void failures[body.model][0](response) : script(body, text, response),
  )
  const { url } = provider
  const providers = {
    a: { type: 'anthropic', url, models: ['claude', 'plain'] },
    hasty: { type: 'anthropic', url, timeoutMs: 1_000 },
    eu: { type: 'openai', url, region: 'eu', models: ['gpt'] },
  }
  const price = { input: 1, output: 10 }
  const models = Object.fromEntries(
    Object.keys(failures).map((model) => [
      model,
      {
        targets: [
          { provider: model === 'silent' ? 'hasty' : 'a', model, price },
          { provider: 'eu', model: 'plain' },
        ],
      },
    ]),
  )
  service = await serveInProcess({ apps: ['gateway'], config: { gateway: { providers, models } } })
  await service.call('gateway price import', { file: JSON.stringify(prices) })
})
afterAll(async () => {
  await service?.stop()
  await provider.close()
})

test('charges the speed and region that Anthropic serves, whatever was requested', async () => {
  const { anthropic, chat, settled } = await client({ budget: 100 })
  let invoice = 0
  const call = fc.record({
    speed: fc.constantFrom(undefined, 'standard', 'fast'),
    inference_geo: fc.constantFrom(undefined, 'global', 'us'),
    workspace: fc.constantFrom('global', 'us'),
    isSlowed: fc.boolean(),
    tokens: fc.nat(500),
    send: fc.constantFrom(
      (body) => anthropic.messages.create(body),
      (body) => anthropic.messages.stream(body).done(),
      (body) => chat.create(body),
      (body) => chat.stream(body).done(),
    ),
  })
  for (const { workspace, isSlowed, tokens, send, ...options } of fc.sample(call, { seed: 1, numRuns: 30 })) {
    script = (body) => {
      const speed = isSlowed ? 'standard' : (body.speed ?? 'standard')
      const inference_geo = body.inference_geo ?? workspace
      expect([body.speed, body.inference_geo]).toEqual([options.speed, options.inference_geo])
      invoice += (9 + tokens * 0.1 + 5 * 10) * (speed === 'fast' ? 2 : 1) * (inference_geo === 'us' ? 1.1 : 1)
      const usage = { input_tokens: 9, cache_read_input_tokens: tokens, output_tokens: 5 }
      return { text: 'Hi', usage: { ...usage, speed, inference_geo, service_tier: 'standard' } }
    }
    await send({ ...request, model: 'claude', ...options })
  }
  const { spentUsd, usage } = await settled()
  expect(spentUsd).toBeCloseTo(invoice / 1e6, 9)
  expect(usage).toMatchObject([{ estimatedUsd: 0 }])
})

test("charges a provider's own region", async () => {
  script = () => ({ text: 'Hi' })
  const { chat, settled } = await client()
  await chat.create({ ...request, model: 'gpt' })
  expect((await settled()).spentUsd).toBeCloseTo((60 * 1.25) / 1e6, 9)
  const hosts = ['eu.api.openai.com', 'api.openai.com', 'us-east5-aiplatform.googleapis.com']
  expect(hosts.map(regionOfHost)).toEqual(['eu', undefined, 'regional'])
})

test('reserves a surcharge, and refuses one without a price on a key with a budget', async () => {
  script = () => ({ text: 'Hi' })
  const { chat } = await client({ budget: 0.0015 })
  await chat.create({ ...request, model: 'claude' })
  for (const [more, status] of [
    [{ model: 'claude', speed: 'fast' }, 402],
    [{ model: 'plain', speed: 'fast' }, 403],
    [{ model: 'plain', inference_geo: 'us' }, 403],
    [{ model: 'gpt', service_tier: 'fast' }, 403],
  ])
    await expect(chat.create({ ...request, ...more })).rejects.toMatchObject({ status })
  const unlimited = await client()
  const { response } = await unlimited.chat
    .create({ ...request, model: 'plain', speed: 'fast' })
    .withResponse()
  expect(response.headers.get('x-troupe-estimate')).toBe('true')
})

test.each(Object.keys(failures))(
  'charges both providers as they bill after the failure "%s"',
  async (model) => {
    script = () => ({ text: 'Hi' })
    // The second reservation must not count against the rate limit.
    const { chat, settled } = await client({ budget: 1, rpm: 1 })
    const content = 'abc'.repeat(1_000)
    await chat.stream({ model, max_tokens: 100, messages: [{ role: 'user', content }] }).done()
    const { spentUsd, requests, usage } = await settled()
    const billed = failures[model][1]
    const failed = usage.find((sum) => sum.provider !== 'eu')?.inputTokens ?? 0
    if (billed === 'estimated') expect(failed).toBeCloseTo(1_000, -2)
    else expect(failed).toBe(billed)
    expect([spentUsd, requests]).toEqual([expect.closeTo((failed + 60) / 1e6, 9), 1])
  },
)

test('reserves the conversation again for a search, and only a summary for a compaction', async () => {
  script = () => ({ text: 'Hi' })
  const { anthropic } = await client({ budget: 0.15 })
  const long = { ...request, model: 'plain', messages: [{ role: 'user', content: 'log '.repeat(25_000) }] }
  await anthropic.messages.create({ ...long, context_management: { edits: [{ type: 'compact_20260112' }] } })
  const tools = [{ type: 'web_search_20250305', name: 'web_search', max_uses: 1 }]
  await expect(anthropic.messages.create({ ...long, tools })).rejects.toMatchObject({ status: 402 })
})

test('does not fall back beyond the budget after a billed attempt', async () => {
  script = vi.fn<() => object>(() => ({ text: 'Hi' }))
  const { chat, settled } = await client({ budget: 0.0015 })
  await expect(chat.stream({ ...request, model: 'counted' }).done()).rejects.toMatchObject({ status: 402 })
  expect([(await settled()).spentUsd, script.mock.calls]).toEqual([0.0007, []])
})

test("charges a request that is cancelled before any output like the target's recent answers", async () => {
  const { chat, settled } = await client()
  const controller = new AbortController()
  script = () => ({ text: 'Hi' })
  await (await client()).chat.create({ ...request, model: 'gpt' })
  script = () => controller.abort()
  await expect(chat.create({ ...request, model: 'gpt' }, { signal: controller.signal })).rejects.toThrow(
    'abort',
  )
  expect((await settled()).usage).toMatchObject([
    { outputTokens: 5, estimatedUsd: expect.toSatisfy((usd) => usd > 0) },
  ])
})
