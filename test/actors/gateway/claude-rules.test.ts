// Conversations go on under the rules of Anthropic's current models.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Anthropic from '@anthropic-ai/sdk'
import fc from 'fast-check'
import OpenAI from 'openai'
import { defineApp, startService } from 'troupe'
import { defineAgent, runAgent } from 'troupe/agents'
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { startStrictProvider } from './strict-providers.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 120_000 })
let service, provider, script, seen, openai, anthropic
let callCount = 0
const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-claude-'))
const hello = { model: 'new', messages: [{ role: 'user', content: 'Hi' }] }
const tools = [{ type: 'function', function: { name: 'look' } }]
const thought = () => ({ type: 'thinking', thinking: 'Hm.' })
const call = () => ({ type: 'tool_use', id: `call_${++callCount}`, name: 'look', input: '{}' })
const blocksIn = ({ messages }) => messages.flatMap(({ content }) => content)
const thoughtsIn = (body) => blocksIn(body).filter(({ type }) => type === 'thinking').length
const resultsOf = ({ tool_calls }) =>
  tool_calls.map(({ id }) => ({ role: 'tool', tool_call_id: id, content: 'x' }))
const looksFirst = (body) =>
  blocksIn(body).at(-1).type === 'tool_result' ? { text: '{"stars":4}' } : { blocks: [thought(), call()] }

const rater = defineAgent('rater', { model: 'new', instructions: 'Rate.' })

async function start(agent = rater) {
  const target = (model) => ({ provider: 'a', model, price: { input: 0, output: 0 } })
  const models = {
    new: { outputTokens: 1_000, targets: [target('claude-new')] },
    old: { outputTokens: 1_000, targets: [target('m')] },
    both: { targets: [target('claude-new'), target('m')] },
  }
  service = await startService({
    apps: [defineApp({ name: 'shop', requires: ['gateway'], entities: [agent] })],
    config: { gateway: { providers: { a: { type: 'anthropic', url: provider.url } }, models } },
    threads: 0,
    data: folder.path,
    http: { listen: '127.0.0.1:0' },
  })
  const { key: apiKey } = await service.node.apps.call('gateway key create', { name: `key${++callCount}` })
  openai = new OpenAI({ apiKey, baseURL: `${service.url}/v1`, maxRetries: 0 }).chat.completions
  anthropic = new Anthropic({ apiKey, authToken: null, baseURL: service.url, maxRetries: 0 }).messages
}

beforeAll(async () => {
  provider = await startStrictProvider((body) => script(seen.at(seen.push(body) - 1)))
  await start()
})
beforeEach(() => {
  seen = []
  provider.refusals.length = 0
})
afterAll(async () => {
  await service?.stop()
  await provider.close()
  folder.remove()
})

test.each([false, true])('sends a reply back in its original order, with stream: %s', async (isStreamed) => {
  const kinds = fc.array(fc.constantFrom('thought', 'call', 'One. ', 'Два.'), { maxLength: 6 })
  const property = fc.asyncProperty(kinds, async (middle) => {
    const blocks = ['thought', ...middle, 'call'].map(
      (kind) => ({ thought, call })[kind]?.() ?? { type: 'text', text: kind },
    )
    script = () => ({ blocks })
    const request = { ...hello, tools }
    const { choices } = await (isStreamed
      ? openai.stream(request).finalChatCompletion()
      : openai.create(request))
    const [{ message }] = choices
    await openai.create({ ...request, messages: [...hello.messages, message, ...resultsOf(message)] })
    const outline = (list) => list.map(({ type, text, id }) => text ?? id ?? type)
    expect(outline(seen.at(-1).messages[1].content)).toEqual(outline(blocks))
    expect(provider.refusals).toEqual([])
  })
  await fc.assert(property, { seed: 1, numRuns: 25 })
})

test('leaves out only the thinking from before a change, and is refused once', async () => {
  script = () => ({ blocks: [thought(), call()] })
  const messages = [{ role: 'system', content: 'Help.' }, ...hello.messages]
  for (let step = 0; step < 6; step++) {
    if (step === 3) messages[0].content = 'Be brief.'
    const [{ message }] = (await openai.create({ model: 'new', tools, messages })).choices
    messages.push(message, ...resultsOf(message))
  }
  expect(seen.map(thoughtsIn)).toEqual([0, 1, 2, 0, 1, 2])
  expect(provider.refusals).toHaveLength(1)
})

test('goes on with a reply whose order was not recorded', async () => {
  script = () => ({ blocks: [thought(), call(), thought(), call()] })
  const [{ message }] = (await openai.create({ ...hello, tools })).choices
  delete message.thinking_blocks[0].order
  await openai.create({ ...hello, tools, messages: [...hello.messages, message, ...resultsOf(message)] })
  expect(provider.refusals).toEqual([expect.stringContaining('cannot be modified')])
  expect(seen.map(thoughtsIn)).toEqual([0, 0])
})

test('gives the refusal to a client that asks for it', async () => {
  script = () => ({ blocks: [thought(), { type: 'text', text: 'Yes' }] })
  const request = { ...hello, max_tokens: 50 }
  const { content } = await anthropic.create(request)
  const changed = {
    ...request,
    system: 'Be brief.',
    messages: [...hello.messages, { role: 'assistant', content }, ...hello.messages],
  }
  await anthropic.create(changed)
  const thinking = { type: 'adaptive', block_binding: { prefix_mismatch_behavior: 'error' } }
  await expect(anthropic.create({ ...changed, thinking })).rejects.toThrow('different conversation')
})

test("keeps an agent's conversation and its stored thinking through a new release", async () => {
  script = looksFirst
  const look = { description: 'Looks.', run: () => 'x' }
  async function say(instructions, id) {
    const help = defineAgent('help', { model: 'new', instructions, tools: { look } })
    await service.stop()
    await start(help)
    const agent = service.node.entity(help, 'a')
    await agent.ask('send', { id, text: 'Well?' })
    await expect
      .poll(() => agent.ask('status', id), { timeout: 30_000 })
      .toMatchObject({ status: 'completed' })
  }
  await say('Help.', '1')
  await say('Help. Be brief.', '2')
  await say('Help.', '3')
  expect(seen.map(thoughtsIn)).toEqual([0, 1, 0, 1, 0, 1])
  expect(provider.refusals).toHaveLength(2)
  await service.stop()
  await start()
})

test('drops the temperature only for a model that refuses it', async () => {
  script = () => ({ text: 'Yes' })
  for (const model of ['new', 'old', 'new']) await openai.create({ ...hello, model, temperature: 0.2 })
  expect(seen.map(({ temperature }) => temperature)).toEqual([undefined, 0.2, undefined])
  expect(provider.refusals).toHaveLength(1)
})

test.each([
  ['reduced', { type: 'object', properties: { stars: { type: 'integer', maximum: 5 } } }],
  ['shown', { type: 'object', additionalProperties: { type: 'integer', maximum: 5 } }],
])('checks an answer against the full schema when it is %s', async (key, schema) => {
  const agent = service.node.entity(rater, key)
  script = () => ({ text: '{"stars":4}' })
  expect(await runAgent(agent, { id: '1', prompt: 'Good', schema })).toMatchObject({ status: 'completed' })
  expect(JSON.stringify(seen[0])).toContain('maximum')
  script = () => ({ text: '{"stars":9}' })
  expect(await runAgent(agent, { id: '2', prompt: 'Best', schema })).toMatchObject({ status: 'failed' })
  expect(provider.refusals).toEqual([])
})

test('reduces the schema of a strict tool', async () => {
  script = () => ({ text: 'Yes' })
  const parameters = { type: 'object', properties: { cents: { type: 'integer', minimum: 1 } } }
  await openai.create({
    ...hello,
    tools: [{ type: 'function', function: { name: 'pay', strict: true, parameters } }],
  })
  expect(seen[0].tools).toMatchObject([{ strict: true, input_schema: { additionalProperties: false } }])
})

test.each(['schema_enforcement_failed', 'a_later_reason'])(
  'fails a reply that ends with %s',
  async (reason) => {
    script = ({ model }) => (model === 'm' ? { text: 'Yes' } : { calls: ['{}'], reason })
    await expect(openai.create({ ...hello, tools })).rejects.toThrow(reason)
    await expect(openai.stream({ ...hello, tools }).finalChatCompletion()).rejects.toThrow(reason)
    await expect(anthropic.create({ ...hello, max_tokens: 50 })).rejects.toThrow(reason)
    expect((await openai.create({ ...hello, tools, model: 'both' })).choices[0].message.content).toBe('Yes')
  },
)
