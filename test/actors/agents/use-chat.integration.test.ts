// The AI SDK's chat on an agent, with `streamText` as the oracle.
import { createOpenAI } from '@ai-sdk/openai'
import { Chat } from '@ai-sdk/react'
import {
  convertToModelMessages,
  lastAssistantMessageIsCompleteWithApprovalResponses,
  stepCountIs,
  streamText,
  toUIMessageStream,
  tool,
} from 'ai'
import fc from 'fast-check'
import { agentTool, defineAgent, runAgent } from 'troupe/agents'
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { eventually } from '../../support/readiness.ts'
import { startChatApp, streamDeltas } from './chat-app.ts'

let app, script, seen, paid
const results = [{ celsius: 21 }, 'Error: disk full', '17', null, [1, 'é'], { long: 'x'.repeat(9_000) }]
const look = tool({
  inputSchema: z.object({ index: z.number() }),
  execute({ index }) {
    if (index === results.length) throw new Error('private')
    return results[index]
  },
})
const pay = {
  description: 'Pay.',
  needsApproval: true,
  run: (_, { caller }) => `Receipt ${paid.push(caller)}`,
}
const base = { model: 'chat', instructions: 'Help.' }
const clerk = defineAgent('clerk', { ...base, instructions: 'Pay.', tools: { pay } })
const plain = defineAgent('plain', { ...base, tools: { look, pay, clerk: agentTool(clerk, 'Pays.') } })
const shaped = defineAgent('shaped', {
  ...base,
  tools: { look, pay },
  showsReasoning: true,
  body: z.object({ project: z.string().default('none') }),
  prepareStep: ({ body }) => ({ instructions: body.project, model: 'large', activeTools: ['look'] }),
  index: ({ body }) => ({ project: body.project }),
})
const small = defineAgent('small', { ...base, contextLengthMax: 2_000, memoryMax: 1, recalls: true })
const roomy = defineAgent('roomy', { ...base, contextLengthMax: 100_000 })
// The limit covers the highest cost of one model call, and nothing more.
const frugal = defineAgent('frugal', {
  ...base,
  spendUsdMax: 0.0205,
  tools: { clerk: agentTool(clerk, 'Pays.') },
})
const teller = defineAgent('teller', {
  ...base,
  instructions: 'Pay.',
  tools: { pay: { ...pay, needsApproval: false } },
})
const manual = defineAgent('manual', {
  ...base,
  tools: {
    clerk: {
      description: 'Pays.',
      run: (_, { self }) => runAgent(self.entity(teller, 'one'), { id: '1', prompt: 'Go' }),
    },
  },
})

beforeAll(async () => {
  app = await startChatApp(
    [clerk, plain, shaped, small, roomy, frugal, teller, manual],
    (request, response) => {
      seen.push(request)
      return script(request, response)
    },
  )
})
beforeEach(() => {
  seen = []
  paid = []
})
afterAll(() => app?.close())

const ignored = new Set(['id', 'toolCallId', 'sourceId', 'providerExecuted', 'errorText'])
const comparable = ({ messages }) =>
  JSON.parse(JSON.stringify(messages, (key, value) => (ignored.has(key) ? undefined : value)))
const lastRequest = () => JSON.stringify(seen.at(-1).messages)
const callOnce =
  (name, input = {}) =>
  ({ messages }) =>
    messages.at(-1).role === 'tool' ? messages.at(-1).content : { tool: name, input }
const delegate = (request) =>
  (request.messages[0].content === 'Pay.' ? callOnce('pay') : callOnce('clerk', { prompt: 'Go' }))(request)
const fileOf = (mediaType, data) => ({
  type: 'file',
  filename: 'contract',
  mediaType,
  url: `data:${mediaType};base64,${Buffer.from(data).toString('base64')}`,
})

async function approvalIn(chat) {
  await eventually(() => expect(chat.lastMessage.parts.at(-1).state).toBe('approval-requested'))
  return chat.lastMessage.parts.at(-1).approval.id
}

test('ends with the same messages as streamText, also after a reload', async () => {
  const words = fc.array(fc.constantFrom('Да', ' so\n', '🙂'), { maxLength: 3 })
  const calls = fc.array(fc.nat(results.length), { minLength: 1, maxLength: 3 })
  const action = fc.record({
    kind: fc.constantFrom('send', 'send', 'edit', 'regenerate'),
    position: fc.nat(),
    steps: fc.array(fc.record({ words, calls }), { maxLength: 2 }),
    cites: fc.boolean(),
    finish: fc.constantFrom('stop', 'length'),
  })
  const model = createOpenAI({ baseURL: app.providerUrl, apiKey: 'test' }).chat('chat')
  const sendMessages = async ({ messages }) =>
    toUIMessageStream({
      tools: { look },
      sendSources: true,
      messageMetadata: ({ part }) =>
        part.type === 'finish' && part.finishReason === 'length' ? { isTruncated: true } : undefined,
      stream: streamText({
        model,
        tools: { look },
        stopWhen: stepCountIs(10),
        messages: await convertToModelMessages(messages),
      }).stream,
    })
  const annotations = [
    {
      type: 'url_citation',
      url_citation: { url: 'https://example.com/', title: 'A', start_index: 0, end_index: 1 },
    },
  ]
  const property = fc.asyncProperty(fc.array(action, { minLength: 3, maxLength: 5 }), async (actions) => {
    const key = crypto.randomUUID()
    const { transport } = await app.open('plain', key)
    const reasons = []
    const chats = [transport, { sendMessages }].map(
      (one) => new Chat({ transport: one, onFinish: ({ finishReason }) => reasons.push(finishReason) }),
    )
    for (const [turn, { kind, position, steps, cites, finish }] of actions.entries()) {
      for (const chat of chats) {
        const left = [...steps]
        script = ({ messages }, response) => {
          const step = left.shift()
          // The answer repeats the questions, so that a wrong history changes it.
          const questions = JSON.stringify(messages).match(/Q\d/g).join('').toLowerCase()
          if (!step)
            return streamDeltas(response, [{ content: questions }, cites ? { annotations } : {}], finish)
          const tool_calls = step.calls.map((value, index) => ({
            index,
            id: crypto.randomUUID(),
            type: 'function',
            function: { name: 'look', arguments: `{"index":${value}}` },
          }))
          return streamDeltas(
            response,
            [...step.words.map((content) => ({ content })), { tool_calls }],
            'tool_calls',
          )
        }
        const messageId =
          kind === 'send' ? undefined : chat.messages[(position * 2) % chat.messages.length]?.id
        await (messageId && kind === 'regenerate'
          ? chat.regenerate({ messageId })
          : chat.sendMessage({ text: `Q${turn}`, messageId }))
        expect(chat.error).toBeUndefined()
      }
      expect(reasons.splice(0)).toEqual([finish, finish])
      expect(comparable(chats[0])).toEqual(comparable(chats[1]))
    }
    expect(comparable((await app.open('plain', key)).chat)).toEqual(comparable(chats[1]))
  })
  await fc.assert(property, {
    seed: Number(process.env.TEST_SEED ?? 1),
    numRuns: Number(process.env.TEST_RUNS ?? 6),
    endOnFailure: true,
  })
})

test('shows reasoning only where the agent allows it', async () => {
  script = (_, response) =>
    streamDeltas(response, [{ reasoning_content: 'Hm' }, { reasoning: 'm' }, { content: 'Yes' }])
  for (const [type, texts] of [
    ['shaped', ['Hmm', 'Yes']],
    ['plain', ['Yes']],
  ]) {
    const { chat } = await app.open(type, 'reasoning')
    await chat.sendMessage({ text: 'Well?' })
    expect(chat.lastMessage.parts.flatMap(({ text }) => text ?? [])).toEqual(texts)
    expect(comparable((await app.open(type, 'reasoning')).chat)).toEqual(comparable(chat))
  }
})

test('tells the model of an abandoned payment, and does not reuse its approval', async () => {
  script = callOnce('pay')
  const { chat } = await app.open('plain', 'again')
  for (const isApproved of [true, false, false]) {
    const answered = isApproved ? chat.sendMessage({ text: 'Pay' }) : chat.regenerate()
    await app.node.entity(plain, 'again').ask('decide', { id: await approvalIn(chat), isApproved })
    await answered
    expect(chat.lastMessage.parts[1].state).toBe(isApproved ? 'output-available' : 'output-denied')
    expect(lastRequest()).toContain('Receipt 1')
  }
  expect(paid).toEqual(['ada'])
})

test('keeps an attachment through a reload, a regeneration and another question', async () => {
  script = () => 'Fine'
  const text = 'The parties agree. '.repeat(10_000)
  await (
    await app.open('plain', 'file')
  ).chat.sendMessage({ text: 'Read', files: [fileOf('text/plain', text)] })
  const { chat } = await app.open('plain', 'file')
  await chat.regenerate()
  await chat.sendMessage({ text: 'And?' })
  expect(seen.map((request) => JSON.stringify(request).includes(text))).toEqual([true, true, true])
})

test('gives the model a 10 MB PDF at each question, and refuses a larger one', async () => {
  script = () => 'Fine'
  const file = fileOf('application/pdf', Buffer.alloc(10 * 2 ** 20, '%PDF-1.7 abcd'))
  await (await app.open('plain', 'pdf')).chat.sendMessage({ text: 'Read', files: [file] })
  const { chat } = await app.open('plain', 'pdf')
  expect(chat.messages[0].parts[0].url === file.url).toBe(true)
  await chat.regenerate()
  await chat.sendMessage({ text: 'And?' })
  expect(chat.error).toBeUndefined()
  expect(seen.map(({ messages }) => messages[1].content[1].file.file_data === file.url)).toEqual([
    true,
    true,
    true,
  ])
  await chat.sendMessage({ text: 'More', files: [fileOf('application/pdf', Buffer.alloc(11e6))] })
  expect(chat.error.message).toContain('10.5 MB')
})

test("shapes a call from the validated body, and lists only a customer's own data", async () => {
  script = callOnce('pay')
  const { chat, client } = await app.open('shaped', 'list', 'bob')
  await chat.sendMessage({ text: 'Plan' }, { body: { project: 7 } })
  expect(chat.error.message).toContain('the body is invalid: project: ')
  await chat.regenerate({ body: { project: 'roof' } })
  expect(seen[0]).toMatchObject({
    model: 'large',
    messages: [{ content: 'roof' }, {}],
    tools: [{ function: { name: 'look' } }],
  })
  expect(lastRequest()).toContain('not permitted')
  script = (_, response) => void response.writeHead(400).end('{"error":{"message":"org-private"}}')
  await chat.sendMessage({ text: 'More' })
  expect((await client.query('shaped', { timeoutMs: 60_000 })).rows.map(({ fields }) => fields)).toEqual([
    {
      owner: 'bob',
      title: 'Plan',
      project: 'roof',
      status: 'failed',
      cause: '',
      turns: 2,
      startedAtMs: expect.any(Number),
    },
  ])
  expect(await app.node.apps.call('conversation ls', { status: 'failed' })).toMatchObject([
    { spentUsd: 0.0001, cause: expect.stringContaining('org-private') },
  ])
})

test("gives a child its parent's approvals, caller, costs and Stop", async () => {
  script = delegate
  const { chat, transport } = await app.open('plain', 'parent')
  const parent = app.node.entity(plain, 'parent')
  const answered = chat.sendMessage({ text: 'Pay' })
  await parent.ask('decide', { id: await approvalIn(chat), isApproved: true })
  await answered
  expect(chat.lastMessage.parts.at(-1).text).toBe('Receipt 1')
  expect((await parent.ask('view')).turns[0].spentUsd).toBeCloseTo(0.0002, 9)
  const stopped = chat.sendMessage({ text: 'Again' })
  await approvalIn(chat)
  expect(chat.lastMessage.parts[1].approval.descriptor).toEqual({ toolName: 'pay', input: {} })
  await transport.stop()
  await stopped
  await eventually(async () => expect((await parent.ask('view')).turns[1].spentUsd).toBeCloseTo(0.0001, 9))
  await eventually(async () =>
    expect((await app.node.query(clerk, { where: { status: 'failed' } })).rows).toHaveLength(1),
  )
  expect(paid).toEqual(['ada'])
})

test('reports shortened turns, and recalls them and old notes', async () => {
  script = () => 'Fine'
  for (const text of ['The key is blue', 'Other'])
    await app.node.entity(small, 'a').ask('remember', { id: text, from: 'staff', text })
  const { chat } = await app.open('small', 'a')
  for (const text of [`${'so '.repeat(500)}code 4711 ${'so '.repeat(500)}`, 'Next'])
    await chat.sendMessage({ text })
  expect(chat.lastMessage.metadata).toEqual({ shortenedTurns: 1 })
  expect(lastRequest()).not.toMatch(/4711|blue/)
  script = callOnce('recall', { words: 'code key' })
  await chat.sendMessage({ text: 'Which?' })
  expect(lastRequest()).toMatch(/(?=.*4711).*blue/)
  expect(chat.lastMessage.parts[1]).toMatchObject({ toolName: 'recall', output: null })
})

test('without an index of its own, an agent hides costs and errors from a customer', async () => {
  script = (_, response) => void response.writeHead(400).end('{"error":{"message":"org-private"}}')
  const { chat, client } = await app.open('plain', 'hidden')
  await chat.sendMessage({ text: 'Hello' })
  const query = { keys: ['hidden'], timeoutMs: 60_000 }
  const watch = client.watchQuery('plain', query)
  await watch.caughtUp()
  expect(JSON.stringify(await app.node.query(plain, query))).toContain('org-private')
  for (const { rows } of [await client.query('plain', query), watch.state.value])
    expect(JSON.stringify(rows[0].fields)).not.toMatch(/org-private|spentUsd/)
  await expect(client.query('plain', { sum: 'spentUsd' })).rejects.toThrow('only staff')
})

const textsOf = ({ messages }) => messages.map(({ parts }) => parts.map(({ text }) => text ?? '').join(''))

test('resumes queued turns in their places, and keeps a failure through a reload', async () => {
  const gate = Promise.withResolvers()
  script = async ({ messages }, response) => {
    await gate.promise
    const { content } = messages.at(-1)
    return streamDeltas(
      response,
      [{ content: content.toUpperCase() }],
      content === 'b' ? 'content_filter' : 'stop',
    )
  }
  for (const id of ['a', 'b', 'c']) await app.node.entity(plain, 'queue').ask('send', { id, text: id })
  const { chat } = await app.open('plain', 'queue')
  gate.resolve()
  await chat.resumeStream()
  expect(textsOf(chat)).toEqual(['a', 'A', 'b', 'B', 'c', 'C'])
  expect(chat.messages[3].metadata.fault).toEqual({
    code: 'agent-refused',
    message: 'The model refused to answer',
  })
  expect(comparable((await app.open('plain', 'queue')).chat)).toEqual(comparable(chat))
})

test('resumes an answer that ended while the page was not reading', async () => {
  script = callOnce('pay')
  const { chat } = await app.open('plain', 'away')
  const agent = app.node.entity(plain, 'away')
  void chat.sendMessage({ text: 'Pay' })
  const id = await approvalIn(chat)
  await chat.stop()
  await agent.ask('decide', { id, isApproved: true })
  await eventually(async () => expect((await agent.ask('view')).turns[0].status).toBe('completed'))
  await chat.resumeStream()
  expect(textsOf(chat)).toEqual(['Pay', 'Receipt 1'])
})

test('removes the later turns when a refused message is edited', async () => {
  script = () => 'Fine'
  const { chat } = await app.open('plain', 'refused')
  for (const text of ['One', ' ', 'Three']) await chat.sendMessage({ text })
  await chat.sendMessage({ text: 'Two', messageId: chat.messages[2].id })
  await chat.regenerate()
  expect(textsOf((await app.open('plain', 'refused')).chat)).toEqual(['One', 'Fine', 'Two', 'Fine'])
})

test('an edit that keeps only some files of the same name needs their content', async () => {
  script = () => 'Fine'
  const first = await app.open('plain', 'names')
  await first.chat.sendMessage({ files: [fileOf('image/png', 'A'), fileOf('image/png', 'B')] })
  const { chat } = await app.open('plain', 'names')
  const [{ id, parts }] = chat.messages
  expect(parts).toHaveLength(2)
  await chat.sendMessage({ files: [{ ...parts[1], url: '' }], messageId: id })
  expect(chat.error.message).toContain('several files')
  await chat.sendMessage({ files: [parts[1]], messageId: id })
  expect(seen.at(-1).messages[1].content).toMatchObject([
    { image_url: { url: fileOf('image/png', 'B').url } },
  ])
})

test('cuts a title between characters', async () => {
  script = () => 'Fine'
  const { chat, client } = await app.open('shaped', 'title', 'eve')
  await chat.sendMessage({ text: `a${'🙂'.repeat(60)}` })
  expect((await client.query('shaped', { timeoutMs: 60_000 })).rows[0].fields.title).toBe(
    `a${'🙂'.repeat(49)}`,
  )
})

test('keeps every turn that fits a declared context', async () => {
  script = () => 'Fine'
  const { chat } = await app.open('roomy', 'a')
  for (let turn = 0; turn < 62; turn++) await chat.sendMessage({ text: 'More' })
  expect(seen.at(-1).messages).toHaveLength(124)
})

test("limits a child to its parent's remaining budget", async () => {
  script = delegate
  await (await app.open('frugal', 'a')).chat.sendMessage({ text: 'Pay' })
  const { turns } = await app.node.entity(frugal, 'a').ask('view')
  expect(turns[0].replies[0].calls[0].result).toContain('model-spend-exceeded')
  expect(seen).toHaveLength(1)
})

test("reports a child's outage, and that its answer was cut off", async () => {
  const { chat } = await app.open('plain', 'cut')
  const choices = [{ message: { role: 'assistant', content: 'Half' }, finish_reason: 'length' }]
  script = (request, response) => {
    if (request.messages[0].content !== 'Pay.') return delegate(request)
    // The provider recovers only when the page has been told of the outage.
    if (!chat.lastMessage.metadata?.waitingFor) return void response.writeHead(503).end()
    return void response
      .writeHead(200, { 'content-type': 'application/json' })
      .end(JSON.stringify({ choices }))
  }
  await chat.sendMessage({ text: 'Pay' })
  expect(textsOf(chat)[1]).toMatch(/cut off.*Half/s)
})

test.for([true, false])('a user answers an approval with %s, after a reload', async (approved) => {
  script = callOnce('pay')
  const open = async () => (await app.open('plain', `own ${approved}`, 'ada', { approves: true })).chat
  await (await open()).sendMessage({ text: 'Pay' })
  const chat = await open()
  await chat.resumeStream()
  await chat.addToolApprovalResponse({ id: await approvalIn(chat), approved })
  await chat.sendMessage()
  expect([chat.error, paid]).toEqual([undefined, approved ? ['ada'] : []])
  expect(comparable(chat).map(({ parts }) => parts)).toEqual(
    comparable(await open()).map(({ parts }) => parts),
  )
})

test.for([true, false])(
  'the SDK sends both approvals of one reply, after a first answer of %s',
  async (first) => {
    const tool_calls = [0, 1].map((index) => ({
      index,
      id: `c${index}`,
      type: 'function',
      function: { name: 'pay', arguments: '{}' },
    }))
    script = ({ messages }, response) =>
      messages.at(-1).role === 'tool' ? 'Done.' : streamDeltas(response, [{ tool_calls }], 'tool_calls')
    const { transport } = await app.open('plain', `two ${first}`, 'ada', { approves: true })
    const chat = new Chat({
      transport,
      sendAutomaticallyWhen: lastAssistantMessageIsCompleteWithApprovalResponses,
    })
    await chat.sendMessage({ text: 'Pay' })
    for (const approved of [first, true]) {
      const waiting = () => chat.lastMessage.parts.filter(({ state }) => state === 'approval-requested')
      await eventually(() => expect([chat.status, waiting().length]).toEqual(['ready', 1]))
      await chat.addToolApprovalResponse({ id: waiting()[0].approval.id, approved })
    }
    await eventually(() => expect(textsOf(chat)[1]).toContain('Done.'))
    expect([chat.error, paid.length]).toEqual([undefined, first ? 2 : 1])
  },
)

test('Stop reaches an agent that a tool has started with runAgent', async () => {
  const { chat, transport } = await app.open('manual', 'a')
  script = async (request) => {
    if (request.messages[0].content === 'Pay.') await transport.stop()
    return delegate(request)
  }
  await chat.sendMessage({ text: 'Pay' })
  await eventually(async () =>
    expect((await app.node.entity(teller, 'one').ask('status', '1')).fault?.code).toBe('agent-cancelled'),
  )
  expect(paid).toEqual([])
})

test('passes on a generated image, also after a reload', async () => {
  const { url } = fileOf('image/png', 'pixels')
  script = (_, response) =>
    streamDeltas(response, [{ content: 'Here' }, { images: [{ type: 'image_url', image_url: { url } }] }])
  const { chat } = await app.open('plain', 'image')
  await chat.sendMessage({ text: 'Draw' })
  expect(chat.lastMessage.parts.at(-1)).toEqual({ type: 'file', mediaType: 'image/png', url })
  expect(comparable((await app.open('plain', 'image')).chat)).toEqual(comparable(chat))
})

test("logs the line of a tool's bug", async () => {
  script = callOnce('look', { index: results.length })
  using emit = vi.spyOn(app.node.runtime.host.events, 'emit')
  await (await app.open('plain', 'bug')).chat.sendMessage({ text: 'Look' })
  expect(emit.mock.calls.map((call) => call[2]?.message).join()).toMatch(
    /"look" threw.*use-chat\.integration\.test\.ts\S*:\d+/s,
  )
})
