// What a provider keeps of one tenant's request is closed to other tenants, and so is a file that it has used first.
import Anthropic from '@anthropic-ai/sdk'
import OpenAI from 'openai'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { ResponseStore } from '../../../actors/gateway/responses/response-store.ts'
import { serveInProcess } from '../../support/serve.ts'
import { startStrictProvider } from './strict-providers.ts'

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 })
let provider, service, owner, stranger, turn
let calls = 0
const missing = { status: 404, message: expect.stringContaining("not stored for this key's tenant") }
const user = (part) => [{ role: 'user', content: [part] }]
const messages = user({ type: 'text', text: 'Hi' })
const respond = (body) => (client) => client.openai.responses.create({ model: 'o', input: 'Hi', ...body })
const chat = (body) => (client) => client.openai.chat.completions.create({ model: 'o', messages, ...body })
const message = (body) => (client) =>
  client.anthropic.beta.messages.create({ model: 'a', max_tokens: 9, messages, ...body })
const interpreter = (container) => ({ tools: [{ type: 'code_interpreter', container }] })
const citing = (id, annotation) => ({
  id,
  type: 'message',
  role: 'assistant',
  content: [{ type: 'output_text', text: 'Yes', annotations: [annotation] }],
})

async function tenant(name) {
  const { key: apiKey } = await service.call('gateway key create', { name })
  return {
    openai: new OpenAI({ baseURL: `${service.url}/v1`, apiKey, maxRetries: 0 }),
    anthropic: new Anthropic({ baseURL: service.url, apiKey, maxRetries: 0 }),
  }
}

beforeAll(async () => {
  provider = await startStrictProvider(() => {
    const reply = { text: 'Yes', ...turn }
    calls++
    turn = undefined
    return reply
  })
  const providers = {
    o: { type: 'openai', url: provider.url, models: ['o'] },
    a: { type: 'anthropic', url: provider.url, models: ['a'] },
  }
  service = await serveInProcess({ apps: ['gateway'], config: { gateway: { providers } } })
  owner = await tenant('owner')
  stranger = await tenant('stranger')
})
afterAll(async () => {
  await service.stop()
  await provider.close()
})

async function produce(send, reply) {
  turn = reply
  const answer = await send(owner)
  if (Symbol.asyncIterator in answer) await Array.fromAsync(answer)
}

async function expectPrivate(...uses) {
  const before = calls
  for (const use of uses) await expect(use(stranger)).rejects.toMatchObject(missing)
  expect(calls).toBe(before)
  for (const use of uses) await use(owner)
}

describe.each([false, true])('stream: %s', (stream) => {
  test('items, conversations, containers and files of Responses', async () => {
    const [id, conversation, container_id, file_id] = ['ci', 'conv', 'cntr', 'cfile'].map(
      (kind) => `${kind}_${stream}`,
    )
    const item = { id, type: 'code_interpreter_call', container_id }
    const cited = citing(`msg_${stream}`, { type: 'container_file_citation', container_id, file_id })
    await produce(respond({ stream, conversation, ...interpreter({ type: 'auto' }) }), {
      parts: [item, cited],
    })
    await expectPrivate(
      respond({ input: [{ type: 'item_reference', id }] }),
      respond({ input: [{ ...cited, content: [] }] }),
      respond({ input: [{ type: 'mcp_approval_response', approval_request_id: id, approve: true }] }),
      respond({ conversation }),
      respond({ conversation: { id: conversation } }),
      respond(interpreter(container_id)),
      respond(interpreter({ type: 'auto', file_ids: [file_id] })),
      respond({ tools: [{ type: 'shell', environment: { type: 'container_reference', container_id } }] }),
      respond({ prompt: { id: 'pmpt_1', variables: { metadata: { type: 'input_file', file_id } } } }),
      chat({ messages: user({ type: 'file', file: { file_id } }) }),
      ({ openai }) => openai.responses.compact({ model: 'o', input: [{ id }] }),
      ({ openai }) => openai.responses.inputTokens.count({ model: 'o', conversation }),
    )
  })

  test('containers, files and threads of Messages', async () => {
    const [id, container, file_id] = ['msg', 'container', 'file'].map((kind) => `${kind}_${stream}`)
    const content = {
      type: 'bash_code_execution_result',
      content: [{ type: 'bash_code_execution_output', file_id }],
    }
    await produce(message({ stream, thread: { type: 'create' } }), {
      parts: [{ type: 'bash_code_execution_tool_result', tool_use_id: 'srvtoolu_1', content }],
      extra: { id, container: { id: container } },
    })
    const document = user({ type: 'document', source: { type: 'file', file_id } })
    await expectPrivate(
      message({ container }),
      message({ container: { id: container } }),
      message({ thread: { type: 'continue', previous_message_id: id } }),
      message({ messages: user({ type: 'container_upload', file_id }) }),
      ({ anthropic }) => anthropic.beta.messages.countTokens({ model: 'a', messages: document }),
    )
  })

  test('audio of a chat', async () => {
    const audio = { id: `audio_${stream}` }
    await produce(chat({ stream }), { audio })
    await expectPrivate(chat({ messages: [{ role: 'assistant', audio }, ...messages] }))
  })

  test('shared files and repeated item ids work for both tenants', async () => {
    const file_id = 'file-shared'
    await service.call('gateway objects', { file: file_id, store: 'vs_1', share: true })
    const tools = [{ type: 'file_search', vector_store_ids: ['vs_1'] }]
    await produce(respond({ stream, tools }), {
      parts: [citing('msg_2', { type: 'file_citation', file_id })],
    })
    await produce(respond({ stream, conversation: file_id }))
    await produce(message({ stream }), { calls: [JSON.stringify({ type: 'file_path', file_id })] })
    for (const client of [owner, stranger]) {
      const { output } = await respond({ tools, input: user({ type: 'input_file', file_id }) })(client)
      expect((await respond({ input: output })(client)).output_text).toBe('Yes')
    }
  })

  test('an answer whose owner cannot be stored is neither shown nor bought again', async () => {
    const entity = () => ({ ask: () => Promise.reject(new Error('The disk is full')) })
    const broken = new ResponseStore({ entity }).ownership('owner')
    using _ = vi.spyOn(ResponseStore.prototype, 'ownership').mockReturnValueOnce(broken)
    const before = calls
    await expect(respond({ stream })(owner)).rejects.toMatchObject({ status: 503 })
    expect(calls).toBe(before + 1)
  })
})

test('an id has its owner as soon as a stream shows it', async () => {
  turn = {
    parts: [{ id: 'fc_early', type: 'function_call', call_id: 'c', name: 'send', arguments: '{}' }],
    hold: { at: 'function_call_arguments.delta', until: new Promise(() => {}) },
  }
  for await (const { item } of await respond({ stream: true })(owner)) if (item?.id === 'fc_early') break
  await expectPrivate(respond({ input: [{ id: 'fc_early' }] }))
})

test('one of two tenants gets a conversation that both use at once', async () => {
  const results = await Promise.allSettled([owner, stranger].map(respond({ conversation: 'conv_new' })))
  expect(results.filter(({ status }) => status === 'rejected')).toMatchObject([{ reason: missing }])
})

test('refuses too many ids', async () => {
  const input = Array.from({ length: 10_001 }, (_, index) => ({ id: `rs_${index}` }))
  await expect(respond({ input })(owner)).rejects.toThrow('over 10000 ids')
})

test.each([
  ['file', (id) => respond({ input: user({ type: 'input_file', file_id: id }) })],
  ['file', (id) => chat({ messages: user({ type: 'file', file: { file_id: id } }) })],
  ['file', (id) => message({ messages: user({ type: 'container_upload', file_id: id }) })],
  ['store', (id) => respond({ tools: [{ type: 'file_search', vector_store_ids: [id] }] })],
])(
  'a %s of the account belongs to its first user, until it is reassigned or shared',
  async (kind, requestOf) => {
    const id = `made-${calls}`
    await requestOf(id)(owner)
    await expectPrivate(requestOf(id))
    const { objects } = await service.call('gateway objects', { [kind]: id, tenant: 'stranger' })
    expect(objects).toContainEqual({ name: `${kind} ${id}`, owner: 'stranger', isShared: false, others: '' })
    await expect(requestOf(id)(owner)).rejects.toMatchObject(missing)
    await service.call('gateway objects', { [kind]: id, share: true })
    for (const client of [owner, stranger]) await requestOf(id)(client)
  },
)

test('a gateway that had tenants before it recorded owners lets them go on, until an operator enforces', async () => {
  await service.node.apps.stateOf('gateway').table.change(() => ({ enforcesOwners: false }))
  const use = respond({ input: user({ type: 'input_file', file_id: 'file-old' }) })
  for (const client of [owner, stranger]) await use(client)
  const { objects } = await service.call('gateway objects', { enforce: true })
  expect(objects).toContainEqual({
    name: 'file file-old',
    owner: 'owner',
    isShared: false,
    others: 'stranger',
  })
  await expectPrivate(use)
})
