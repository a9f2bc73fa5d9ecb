// What a conversation stores of each message, on all three provider APIs, with `streamText` as the oracle.
import { setTimeout as sleep } from 'node:timers/promises'
import { createAnthropic } from '@ai-sdk/anthropic'
import { createOpenAI } from '@ai-sdk/openai'
import { Chat } from '@ai-sdk/react'
import {
  convertToModelMessages,
  dynamicTool,
  stepCountIs,
  streamText,
  toUIMessageStream,
  tool,
  validateUIMessages,
} from 'ai'
import fc from 'fast-check'
import { agentTool, defineAgent } from 'troupe/agents'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { z } from 'zod'
import { eventually } from '../../support/readiness.ts'
import { streamBlocks } from './block-streams.ts'
import { startChatApp, streamDeltas } from './chat-app.ts'

let app, script, seen, convert, afterValue
const apis = ['chat', 'responses', 'messages']
const inputSchema = z.object({ city: z.string().default('Oslo'), days: z.number().default(3) })
const tools = {
  echo: { ...tool({ inputSchema, execute: (input) => input }), title: 'Echo', metadata: { icon: 'sun' } },
  loose: dynamicTool({ inputSchema, execute: () => 1 }),
  count: tool({
    inputSchema,
    async *execute({ city }) {
      for (const value of ['Error: none yet', { city }]) {
        yield value
        await afterValue(value)
      }
    },
  }),
  large: tool({ inputSchema, execute: () => ({ text: 'é'.repeat(120_000) }) }),
  card: tool({ inputSchema, execute: () => ({ number: 'PRIVATE' }), toModelOutput: (call) => convert(call) }),
}
const base = { model: 'chat', instructions: 'Help.', tools }
const pay = { description: 'Pay.', needsApproval: true, run: () => 'Paid' }
const clerk = defineAgent('clerk', { ...base, instructions: 'Pay.', tools: { pay } })
const agents = [
  ...apis.map((model) =>
    defineAgent(model, { ...base, model, showsReasoning: true, reasoningEffort: 'low' }),
  ),
  defineAgent('small', { ...base, contextLengthMax: 2_000, recalls: true }),
  defineAgent('parent', { ...base, tools: { clerk: agentTool(clerk, 'Pays.') } }),
  defineAgent('reserved', {
    ...base,
    body: z.object({ model: z.string() }),
    prepareStep: ({ body }) => body,
  }),
  clerk,
]

beforeAll(async () => {
  app = await startChatApp(agents, (request, response) => {
    seen.push(request)
    return script(request, response)
  })
})
beforeEach(() => {
  seen = []
  script = () => 'Fine'
  convert = () => ({ type: 'text', value: 'masked' })
})
afterAll(() => app?.close())

const ignored = /^(id|toolCallId|sourceId|providerExecuted)$/
const comparable = ({ messages }) =>
  JSON.parse(JSON.stringify(messages, (key, value) => (ignored.test(key) ? undefined : value)))
const chatOf = async (type, key) => (await app.open(type, key)).chat
const callOnce =
  (name, input = {}) =>
  ({ messages }) =>
    messages.findLast(({ content }) => !Array.isArray(content)).role === 'tool'
      ? 'Done'
      : { tool: name, input }
const imageOf = (bytes, fill) => ({
  type: 'file',
  mediaType: 'image/png',
  url: `data:image/png;base64,${Buffer.alloc(bytes, fill).toString('base64')}`,
})

async function preliminaryIn(chat, value) {
  const find = () =>
    comparable(chat)
      .at(-1)
      .parts.find(({ preliminary }) => preliminary)
  await eventually(() => expect(find()?.output).toEqual(value))
  return find()
}

test.for(apis)('has the parts of streamText live, in a second tab and after a reload: %s', async (api) => {
  const settings = { baseURL: app.providerUrl, apiKey: 'test' }
  const model = (api === 'messages' ? createAnthropic : createOpenAI)(settings)[api](api)
  const sendMessages = async ({ messages }) => {
    // The SDK's providers refuse some text files that an agent takes.
    const prompt = await convertToModelMessages(
      Array.from(messages, (one) => ({ ...one, parts: one.parts.filter(({ type }) => type !== 'file') })),
    )
    const { stream } = streamText({
      model,
      tools,
      prompt,
      providerOptions: { openai: { store: false } },
      maxOutputTokens: 100,
      stopWhen: stepCountIs(3),
    })
    return toUIMessageStream({ tools, stream, sendSources: true, generateMessageId: () => 'answer' })
  }
  const pieces = fc.array(fc.constantFrom('Да', ' so\n', '🙂'), { minLength: 1, maxLength: 3 })
  const text = fc.record({ type: fc.constant('text'), pieces, cites: fc.boolean() })
  const reasoning = fc.record({ type: fc.constant('reasoning'), pieces: fc.oneof(pieces, fc.constant([])) })
  const call = fc.record({
    type: fc.constant('call'),
    name: fc.constantFrom(...Object.keys(tools)),
    pieces: fc.constantFrom(['{}'], ['{"city":"Ro', 'me"}'], ['{"days":1,', '"city":""}']),
  })
  const blocksOf = (...kinds) => fc.array(fc.oneof(...kinds), { minLength: 2, maxLength: 5 })
  // The SDK runs a reply's calls at once, so the values of two generators would have no fixed order.
  const replies = fc.tuple(
    blocksOf(text, reasoning, call).filter(
      (blocks) => blocks.filter(({ name }) => name === 'count').length < 2,
    ),
    blocksOf(text, reasoning),
  )
  const files = fc.subarray([
    imageOf(10, 1),
    { ...imageOf(90_000, 2), filename: 'large.png' },
    {
      type: 'file',
      filename: 'a.csv',
      mediaType: 'text/csv',
      url: 'data:text/csv;charset=utf-8;base64,YTti',
    },
    { type: 'file', filename: 'a.md', mediaType: '', url: 'data:application/octet-stream;base64,IyBh' },
  ])
  const property = fc.asyncProperty(replies, files, async (steps, attached) => {
    const key = crypto.randomUUID()
    const [chat, oracle] = [await chatOf(api, key), new Chat({ transport: { sendMessages } })]
    let second, resumed
    const intermediate = new Map([
      [chat, []],
      [oracle, []],
    ])
    for (const one of [chat, oracle]) {
      const left = [...steps]
      script = async (_, response) => {
        second ??= await chatOf(api, key)
        resumed ??= second.resumeStream()
        return streamBlocks(api, response, left.shift(), () => one === chat && sleep(4))
      }
      afterValue = async (value) => {
        const part = await preliminaryIn(one, value)
        intermediate.get(one).push(part)
        if (one === chat) expect(await preliminaryIn(second, value)).toEqual(part)
      }
      await one.sendMessage({ text: 'Well?', files: attached })
      expect(one.error).toBeUndefined()
    }
    await resumed
    // This part holds only the model's name and usage, which are staff data.
    oracle.lastMessage.parts = oracle.lastMessage.parts.filter(
      ({ kind }) => kind !== 'anthropic.message_start',
    )
    for (const tab of [chat, second, await chatOf(api, key)])
      expect(comparable(tab)).toEqual(comparable(oracle))
    expect(intermediate.get(chat)).toEqual(intermediate.get(oracle))
  })
  const everyKind = [
    ...[[], ['a', 'b']].map((words) => ({ type: 'reasoning', pieces: words })),
    { type: 'text', pieces: ['c'], cites: true },
    ...Object.keys(tools).map((name) => ({ type: 'call', name, pieces: ['{}'] })),
  ]
  await fc.assert(property, {
    seed: Number(process.env.TEST_SEED ?? 1),
    examples: [[[everyKind, everyKind.slice(0, 3)], []]],
    numRuns: 1 + Number(process.env.TEST_RUNS ?? 5),
    endOnFailure: true,
  })
  expect(JSON.stringify(seen)).not.toMatch(/PRIVATE|reasoning_summary/)
  expect(seen[0].reasoning?.summary).toBe(api === 'responses' ? 'auto' : undefined)
})

test.for(
  apis.flatMap((api) => [
    [api, 'finishes'],
    [api, 'is stopped'],
  ]),
)("streams a tool's input to two tabs from %s, until it %s", async ([api, end]) => {
  const gate = Promise.withResolvers()
  const steps = [
    [{ type: 'call', name: 'echo', pieces: ['{"city":"Ber', 'gen"}'] }],
    [{ type: 'text', pieces: ['Done'] }],
  ]
  script = (_, response) =>
    streamBlocks(api, response, steps.shift(), (json) => json.includes('gen') && gate.promise)
  const partial = { type: 'tool-echo', state: 'input-streaming', input: { city: 'Ber' } }
  const { chat, transport } = await app.open(api, end)
  const answered = chat.sendMessage({ text: 'Where?' })
  await eventually(() => expect(chat.lastMessage.parts[1]).toMatchObject(partial))
  const second = await chatOf(api, end)
  const resumed = second.resumeStream()
  await eventually(() => expect(second.lastMessage.parts[1]).toMatchObject(partial))
  if (end === 'is stopped') await transport.stop()
  gate.resolve()
  await Promise.all([answered, resumed])
  expect(chat.lastMessage.parts[1]?.output).toEqual(
    end === 'finishes' ? { city: 'Bergen', days: 3 } : undefined,
  )
  for (const other of [second, await chatOf(api, end)]) expect(comparable(other)).toEqual(comparable(chat))
})

test('keeps what toModelOutput hides out of regenerated turns, the digest and recall', async () => {
  script = callOnce('card')
  const { chat, client } = await app.open('small', 'card')
  await chat.sendMessage({ text: 'Card' })
  await chat.regenerate()
  await chat.sendMessage({ text: 'so '.repeat(800) })
  script = callOnce('recall', { words: 'card' })
  await chat.sendMessage({ text: 'Which?' })
  expect(chat.messages[1].parts[1].output).toEqual({ number: 'PRIVATE' })
  expect(seen.at(-1).messages.at(-1).content).toContain('masked')
  expect(JSON.stringify(seen)).not.toContain('PRIVATE')
  expect(JSON.stringify(await client.entity('small', 'card').ask('history'))).not.toContain('masked')
})

test.for([
  ['Oslo', ({ input }) => ({ type: 'json', value: input })],
  [
    'data:image/png;base64,AAAA',
    () => ({
      type: 'content',
      value: [{ type: 'file', mediaType: 'image/png', data: { type: 'data', data: new Uint8Array(3) } }],
    }),
  ],
  ['has succeeded', ({ output }) => JSON.parse(output.number)],
])('gives the model "%s" from toModelOutput', async ([expected, toModelOutput]) => {
  convert = toModelOutput
  script = callOnce('card')
  const chat = await chatOf('chat', crypto.randomUUID())
  await chat.sendMessage({ text: 'Card' })
  expect(chat.lastMessage.parts[1].output).toEqual({ number: 'PRIVATE' })
  expect(JSON.stringify(seen[1].messages)).toContain(expected)
  expect(JSON.stringify(seen)).not.toContain('PRIVATE')
})

test('passes on a generated image that is larger than a view can be', async () => {
  const { url } = imageOf(4e6, 'pixels!')
  script = (_, response) =>
    streamDeltas(response, [{ images: [{ image_url: { url } }] }, { content: 'Here' }])
  const { chat, client } = await app.open('chat', 'image')
  await chat.sendMessage({ text: 'Draw' })
  expect(chat.error).toBeUndefined()
  for (const { lastMessage } of [chat, await chatOf('chat', 'image')])
    expect(lastMessage.parts[1].url === url).toBe(true)
  const file = (await client.entity('chat', 'image').ask('history')).turns[0].replies[0].parts[0].url
  await expect(client.entity('chat', 'other').ask('history', { file })).rejects.toThrow('has no file')
  const part = { id: file.split(',')[1], offset: 0, base64: 'AAAA' }
  await expect(client.entity('chat', 'image').ask('attach', part)).rejects.toThrow('must not start')
})

test('keeps photos and over a hundred turns in the default context, and pages back through them', async () => {
  const photos = await chatOf('chat', 'photos')
  const files = [1, 2, 3, 4].map((fill) => imageOf(700_000, fill))
  for (const file of files) await photos.sendMessage({ files: [file] })
  await (await chatOf('chat', 'photos')).regenerate()
  expect(files.filter(({ url }) => JSON.stringify(seen[4]).includes(url))).toHaveLength(4)

  script = () => ''
  const agent = app.node.entity(agents[0], 'long')
  const ids = Array.from({ length: 105 }, (_, turn) => `Q${turn}`)
  for (const [turn, id] of ids.entries()) {
    await agent.ask('send', { id, text: id })
    if (turn % 15 === 14)
      await eventually(async () => expect((await agent.ask('status', id)).status).toBe('completed'))
  }
  expect(
    seen
      .at(-1)
      .messages.slice(1)
      .map(({ content }) => content),
  ).toEqual(ids)
  const { chat, transport } = await app.open('chat', 'long')
  const earlier = await transport.earlierMessages()
  expect([earlier.length, await transport.earlierMessages()]).toEqual([40, []])
  expect([...earlier, ...chat.messages].filter(({ role }) => role === 'user').map(({ id }) => id)).toEqual(
    ids,
  )
})

test("keeps the metadata and the parts of a user's message", async () => {
  const { chat, client } = await app.open('chat', 'display')
  const parts = [
    { type: 'text', text: 'a\nb' },
    { type: 'data-cart', data: [1] },
    { type: 'text', text: 'c' },
  ]
  await chat.sendMessage({ parts, metadata: { atMs: 1 } })
  expect(comparable(await chatOf('chat', 'display'))).toEqual(comparable(chat))
  expect(seen[0].messages[1].content).toBe('a\nb\nc')
  for (const display of [null, { parts: [null] }, { parts: [{ type: 'text', length: 1 }] }])
    await expect(
      client.entity('chat', 'display').ask('send', { id: 'x', text: 'Long', display }),
    ).rejects.toThrow('display.parts')
})

test("does not remove another tab's messages unseen, and tells that tab of a removal", async () => {
  const stale = await chatOf('chat', 'tabs')
  await stale.sendMessage({ text: 'One' })
  const other = await chatOf('chat', 'tabs')
  script = () => (seen.length === 2 ? undefined : 'Fine')
  const answered = other.sendMessage({ text: 'Two' })
  await eventually(() => expect(seen).toHaveLength(2))
  await stale.regenerate()
  expect(stale.error.message).toContain('another tab has sent')
  await (await chatOf('chat', 'tabs')).regenerate({ messageId: stale.messages[0].id })
  await answered
  expect(other.error.message).toContain('removed in another tab')
})

test.for(['decide', 'cancel'])("leaves valid messages when %s ends a child's approval", async (name) => {
  script = (request) => callOnce(request.tools[0].function.name, { prompt: 'Go' })(request)
  const { chat, client } = await app.open('parent', name)
  const answered = chat.sendMessage({ text: 'Pay' })
  await eventually(() => expect(chat.lastMessage.parts[1].state).toBe('approval-requested'))
  await client
    .entity('parent', name)
    .ask(name, { id: chat.lastMessage.parts[1].approval.id, isApproved: false })
  await answered
  for (const { messages } of [chat, await chatOf('parent', name)])
    await expect(validateUIMessages({ messages })).resolves.toHaveLength(2)
})

test("shows the text of the model's refusal, also after a reload", async () => {
  script = (_, response) => streamDeltas(response, [{ refusal: 'I can' }, { refusal: 'not' }])
  const chat = await chatOf('chat', 'refusal')
  await chat.sendMessage({ text: 'Well?' })
  for (const { lastMessage } of [chat, await chatOf('chat', 'refusal')])
    expect(lastMessage.parts[1]).toEqual({ type: 'text', text: 'I cannot', state: 'done' })
})

test("shows a generator's latest value after a reload, and does not leave it as the result of a stopped call", async () => {
  const gate = Promise.withResolvers()
  afterValue = (value) => value.city && gate.promise
  script = callOnce('count')
  const { chat, transport } = await app.open('chat', 'generator')
  const answered = chat.sendMessage({ text: 'Count' })
  const part = await preliminaryIn(chat, { city: 'Oslo' })
  const reloaded = await chatOf('chat', 'generator')
  const resumed = reloaded.resumeStream()
  expect(await preliminaryIn(reloaded, { city: 'Oslo' })).toEqual(part)
  await transport.stop()
  gate.resolve()
  await Promise.all([answered, resumed])
  expect(chat.lastMessage.parts[1].state).toBe('output-error')
  for (const tab of [reloaded, await chatOf('chat', 'generator')])
    expect(comparable(tab)).toEqual(comparable(chat))
})

test('keeps the attachments of archived turns and the marks of shortened turns through a reload', async () => {
  const { chat, client } = await app.open('small', 'archive')
  const url = `data:text/plain;base64,${btoa('word '.repeat(140_000))}`
  const files = [{ type: 'file', filename: 'a.txt', mediaType: 'text/plain', url }]
  for (const text of ['a', 'b', 'c', 'd']) await chat.sendMessage({ text, files })
  expect(chat.lastMessage.metadata).toEqual({ shortenedTurns: 3 })
  const reloaded = await app.open('small', 'archive')
  const earlier = await reloaded.transport.earlierMessages()
  expect(earlier).toHaveLength(4)
  expect(comparable({ messages: [...earlier, ...reloaded.chat.messages] })).toEqual(comparable(chat))
  const { id: messageId } = chat.messages.at(-2)
  await chat.sendMessage({ text: 'Without the file', messageId })
  await expect(client.entity('small', 'archive').ask('history', { file: `0:${messageId}` })).rejects.toThrow(
    'has no file',
  )
})

test.for([200_000, 900_000])(
  'stores a file of %i bytes once, however often it is answered',
  async (bytes) => {
    const key = `once ${bytes}`
    const { chat, client } = await app.open('chat', key)
    const agent = client.entity('chat', key)
    const reference = async () =>
      (await agent.ask('history', { file: `0:${(await agent.ask('history')).turns[0].id}` })).reference
    await chat.sendMessage({ files: [imageOf(bytes, 1)] })
    const first = await reference()
    expect(first).toContain(';upload,')
    for (const tab of [chat, await chatOf('chat', key)]) {
      await tab.regenerate()
      expect([tab.error, await reference()]).toEqual([undefined, first])
    }
  },
)

test.for(['responses', 'messages'])('withholds the state of reasoning that is not shown: %s', async (api) => {
  script = (_, response) =>
    streamBlocks(api, response, [
      { type: 'reasoning', pieces: [] },
      { type: 'text', pieces: ['Yes'] },
    ])
  const { chat, client } = await app.open('reserved', api)
  await chat.sendMessage({ text: 'Well?' }, { body: { model: api } })
  expect(chat.lastMessage.parts.map(({ type }) => type)).toEqual(['step-start', 'text'])
  expect(JSON.stringify(await client.entity('reserved', api).ask('history'))).not.toContain('state')
})

test('has the same parts after a reload if the answer after a call is empty', async () => {
  script = ({ messages }) => (messages.at(-1).role === 'tool' ? '' : { tool: 'echo', input: {} })
  const chat = await chatOf('chat', 'empty')
  await chat.sendMessage({ text: 'Well?' })
  expect(comparable(await chatOf('chat', 'empty'))).toEqual(comparable(chat))
})
