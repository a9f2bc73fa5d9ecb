// A history of item references survives a change of model, a fallback, a stopped answer and a new key.
import OpenAI from 'openai'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { objectsCreated } from '../../../actors/gateway/responses/provider-objects.ts'
import { serveInProcess } from '../../support/serve.ts'
import { startStrictProvider } from './strict-providers.ts'

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 })
let provider, service, seen
const question = { role: 'user', content: 'Which code?' }

beforeAll(async () => {
  provider = await startStrictProvider((body, text, response) => {
    seen = text
    if (body.model === 'both' && text.includes('item_reference'))
      return void response.writeHead(503).end('{}')
    return { text: '4711 more', ...(body.stream && { hold: { at: 'more', until: new Promise(() => {}) } }) }
  })
  const providers = {
    main: { type: 'openai', url: provider.url, models: ['native', 'both'] },
    other: { type: 'openai', url: provider.url, models: ['other'] },
    backup: { url: provider.url, models: ['plain', 'both'] },
  }
  service = await serveInProcess({ apps: ['gateway'], config: { gateway: { providers } } })
})
afterAll(async () => {
  await service.stop()
  await provider.close()
})

async function client(name, tenant = name) {
  const { key: apiKey } = await service.call('gateway key create', { name, tenant })
  return new OpenAI({ baseURL: `${service.url}/v1`, apiKey, maxRetries: 0 }).responses
}

async function sentAfter(responses, model, id) {
  await responses.create({ model, store: false, input: [question, { type: 'item_reference', id }, question] })
  return seen
}

test.each([
  ['native', 'native', /^(?!.*4711).*item_reference/],
  ['native', 'other', /^(?!.*(msg_|troupe_)).*4711/],
  ['native', 'plain', /4711/],
  ['both', 'both', /4711/],
])('continues an answer of %s on %s, with a replaced key', async (from, to, expected) => {
  const name = `${from}-${to}`
  const { output } = await (await client(name)).create({ model: from, input: [question] })
  await service.call('gateway key revoke', { name })
  expect(await sentAfter(await client(`${name}-2`, name), to, output[0].id)).toMatch(expected)
})

test.each(['native', 'plain'])('continues a stopped answer of %s, for its tenant only', async (model) => {
  const responses = await client(model)
  let id
  for await (const event of await responses.create({ model, stream: true, input: [question] })) {
    id = event.item_id
    if (event.delta) break
  }
  expect(await sentAfter(responses, model, id)).toContain('4711')
  await expect(sentAfter(await client(`${model}-stranger`), model, id)).rejects.toMatchObject({ status: 404 })
})

test("finds a container that only the response's tools name", () => {
  const response = { output: [], tools: [{ type: 'code_interpreter', container: 'cntr_1' }] }
  for (const answer of [response, { response }])
    expect([...objectsCreated({ api: 'responses', body: {} }, answer)]).toEqual(['container cntr_1'])
})
