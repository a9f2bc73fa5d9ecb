// Conversations, approvals and pauses, against providers that refuse an invalid history.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineApp, startNode } from 'troupe'
import { defineAgent, runAgent } from 'troupe/agents'
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { startStrictProvider } from '../gateway/strict-providers.ts'

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 })
let node, provider, script, seen, sent, result
const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-conversation-'))
const types = ['compatible', 'anthropic']
const send = {
  description: 'Send money.',
  parameters: { type: 'object', properties: { usd: { type: 'number' } } },
  needsApproval: ({ usd }) => usd > 10,
  run({ usd }, { context }) {
    sent.push([context, usd])
    return result?.()
  },
}
const agents = Object.fromEntries(
  types.map((model) => [
    model,
    defineAgent(`talk-${model}`, {
      model,
      instructions: 'Help.',
      topP: 0.5,
      tools: { send },
      context: ({ key }) => key,
    }),
  ]),
)
const app = defineApp({ name: 'talk', requires: ['agents'], entities: Object.values(agents) })

async function start() {
  const price = { input: 0, output: 10 }
  const gateway = {
    providers: Object.fromEntries(types.map((type) => [type, { type, url: provider.url }])),
    models: Object.fromEntries(
      types.map((type) => [type, { targets: [{ provider: type, model: 'm', price }] }]),
    ),
  }
  node = await startNode({
    name: 'one',
    threads: 0,
    log: false,
    data: folder.path,
    apps: [app],
    config: { gateway },
  })
}

beforeAll(async () => {
  provider = await startStrictProvider((body, text, response) => {
    seen.push(body)
    return script(body, text, response)
  })
  await start()
})
beforeEach(() => {
  seen = []
  sent = []
  result = undefined
})
afterAll(async () => {
  await node?.stop()
  await provider.close()
  folder.remove()
})

async function lastTurn(agent, status) {
  const read = async () => (await agent.ask('view')).turns.at(-1)
  await expect.poll(read, { timeout: 60_000 }).toMatchObject({ status })
  return read()
}

test.each(types)(
  'keeps approvals over a restart, and a valid history after a cancellation: %s',
  async (type) => {
    const agent = () => node.entity(agents[type], 'ада')
    const calls = ['{"usd":1}', '{"usd":20}', '{"usd":30}', '{"usd":40}']
    script = () => (seen.length === 1 ? { calls } : { text: 'Всё\u2028готово' })
    await agent().ask('send', { id: 'a/1', text: 'Pay', context: 'forged' })
    const { approval } = await lastTurn(agent(), 'paused')
    await node.stop()
    await start()
    await expect(agent().ask('retry')).rejects.toMatchObject({ code: 'agent-invalid' })
    await expect(agent().ask('decide', { id: approval.id, isApproved: 'no' })).rejects.toThrow(
      'true or false',
    )
    for (let round = 0; round < 2; round++) await agent().ask('decide', { id: approval.id, isApproved: true })
    const second = (await lastTurn(agent(), 'paused')).approval
    expect(second.arguments).toBe('{"usd":30}')
    await agent().ask('decide', { id: second.id, isApproved: false, reason: 'Too much.' })
    const third = (await lastTurn(agent(), 'paused')).approval
    await agent().ask('cancel')
    for (const { id } of [second, third])
      await expect(agent().ask('decide', { id, isApproved: true })).rejects.toMatchObject({
        code: 'approval-unknown',
      })
    await agent().ask('send', { id: '2', text: 'Well?' })
    expect(await lastTurn(agent(), 'completed')).toMatchObject({
      replies: [{ text: 'Всё\u2028готово', costUsd: 0.00005 }],
    })
    expect(sent).toEqual([
      ['ада', 1],
      ['ада', 20],
    ])
    expect(JSON.stringify(seen[1].messages)).toMatch(
      /^(?!.*Too much).*Pay.*denied.*no result. It did not run.*Well/,
    )
    expect(seen[1].top_p).toBe(0.5)
  },
)

test('sends every earlier turn whole while they fit', async () => {
  const agent = node.entity(agents.compatible, 'long')
  const expected = []
  script = () => ({ text: `A${seen.length}` })
  for (let turn = 1; turn <= 34; turn++) {
    const text = `Q${turn}`.padEnd(turn === 1 ? 9_000 : 0, '.')
    for (let round = 0; round < 2; round++) await agent.ask('send', { id: String(turn), text })
    if (turn % 17 === 0) await lastTurn(agent, 'completed')
    expected.push(text, `A${turn}`)
  }
  expect(
    seen
      .at(-1)
      .messages.slice(1)
      .map(({ content }) => content),
  ).toEqual(expected.slice(0, -1))
  await expect(agent.ask('send', { id: '1', text: 'Other' })).rejects.toThrow('another message')
})

test('repeats a stream that broke off, and counts its cost', async () => {
  script = (_body, _text, response) =>
    seen.length > 1
      ? { text: 'Whole' }
      : void response.end('data: {"choices":[{"delta":{"content":"Half o"}}]}\n\n')
  const agent = node.entity(agents.compatible, 'broken')
  await agent.ask('send', { id: '1', text: 'Hi' })
  const turn = await lastTurn(agent, 'completed')
  expect(turn).toMatchObject({ draft: '', replies: [{ text: 'Whole' }] })
  expect(turn.spentUsd).toBeCloseTo(0.00007, 9)
})

test('waits without pausing when a rate limit is worded like an empty account', async () => {
  const error = { message: 'You exceeded your current quota', status: 'RESOURCE_EXHAUSTED' }
  script = (_body, _text, response) =>
    seen.length > 2 ? { text: 'Hello' } : void response.writeHead(429).end(JSON.stringify([{ error }]))
  expect(await runAgent(node.entity(agents.compatible, 'limited'), { id: '1', prompt: 'Hi' })).toMatchObject({
    answer: 'Hello',
  })
})

test('pauses with the cause when the key is refused, and continues on retry', async () => {
  script = (_body, _text, response) => void response.writeHead(401).end('{}')
  const agent = node.entity(agents.compatible, 'refused')
  const task = { id: '1', prompt: 'Hi', seed: 7 }
  expect(await runAgent(agent, task)).toMatchObject({
    status: 'paused',
    waitingFor: { code: 'provider-account-refused' },
  })
  expect(await node.apps.call('conversation ls', { status: 'paused' })).toMatchObject([
    { key: 'refused', cause: expect.stringContaining('the API key was refused') },
  ])
  script = () => ({ text: 'Hello' })
  await agent.ask('retry')
  expect(await runAgent(agent, task)).toMatchObject({ status: 'completed', answer: 'Hello' })
  expect(seen.at(-1).seed).toBe(7)
})

async function say(agent, text, status) {
  await agent.ask('send', { id: crypto.randomUUID(), text })
  return lastTurn(agent, status)
}

test('gives the model all of a result that plain JSON cannot hold', async () => {
  const circular = { id: 7 }
  circular.self = circular
  const results = [
    { id: 2n ** 64n, map: new Map([['a', new Set([NaN])]]), cause: new Error('Late') },
    circular,
    'a\ud83d',
  ]
  result = () => results.shift()
  script = () => (seen.length === 1 ? { calls: ['{}', '{}', '{}'] } : { text: 'Done' })
  await say(node.entity(agents.compatible, 'values'), 'Go', 'completed')
  expect(seen[1].messages.slice(-3).map(({ content }) => content)).toEqual([
    '{"id":"18446744073709551616","map":[["a",["NaN"]]],"cause":{"error":"Late"}}',
    expect.stringContaining('id: 7'),
    'a\ufffd',
  ])
})

test('continues after a rejected text, a rejected result and a call that was cut off', async () => {
  const agent = node.entity(agents.compatible, 'rejected')
  result = () => 'Forbidden result'
  script = ({ messages }, text, response) => {
    if (text.includes('Forbidden'))
      return void response.writeHead(400).end('{"error":{"message":"Filtered"}}')
    const replies = { Call: { calls: ['{"usd":1}'] }, Cut: { calls: ['{"usd":'], isCut: true } }
    return replies[messages.at(-1).content] ?? { text: 'Fine' }
  }
  await say(agent, 'Forbidden text', 'failed')
  expect(await say(agent, 'Call', 'failed')).toMatchObject({ replies: [{ calls: [{ result: result() }] }] })
  await say(agent, 'Cut', 'completed')
  await say(agent, 'Again', 'completed')
  expect(JSON.stringify(seen.at(-1).messages)).toMatch(/Left out.*Call.*usd.*Left out.*Cut.*Fine.*Again/)
  expect(sent).toHaveLength(1)
})

test('tells the model that a call may have run when it was cancelled midway', async () => {
  const agent = node.entity(agents.compatible, 'midway')
  const pending = Promise.withResolvers()
  result = () => pending.promise
  script = () => (seen.length === 1 ? { calls: ['{"usd":1}', '{"usd":2}'] } : { text: 'Fine' })
  await say(agent, 'Pay', 'running')
  await expect.poll(() => sent, { timeout: 60_000 }).toHaveLength(1)
  await agent.ask('cancel')
  pending.resolve()
  await say(agent, 'Well?', 'completed')
  expect(JSON.stringify(seen[1].messages)).toMatch(/may have taken effect.*did not run/)
})

test('compacts for a small model, remembers an effect, and keeps the whole transcript', async () => {
  const agent = node.entity(agents.compatible, 'compacted')
  result = () => 'Receipt 77'
  script = (_body, text, response) => {
    if (text.length > 4_000)
      return void response.writeHead(400).end('{"error":{"code":"context_length_exceeded"}}')
    return seen.length === 1 ? { calls: ['{"usd":7}'] } : { text: '' }
  }
  const prompts = Array.from({ length: 120 }, (_, turn) => `Q${turn}`.padEnd(150, '.'))
  let early
  for (const [index, text] of prompts.entries()) {
    await agent.ask('send', { id: text, text })
    if (index % 10 === 9) await lastTurn(agent, 'completed')
    if (index === 79) early = await agent.ask('view')
  }
  await node.stop()
  await start()
  const again = node.entity(agents.compatible, 'compacted')
  const all = async ({ turns, before }) => [
    ...(before ? await all(await again.ask('history', { before })) : []),
    ...turns.map(({ prompt }) => prompt),
  ]
  expect((await again.ask('view')).turns.length).toBeLessThan(72)
  expect(await all(await again.ask('view'))).toEqual(prompts)
  expect(await all(early)).toEqual(prompts.slice(0, 80))
  const view = await again.ask('view')
  const [id] = prompts
  await again.ask('send', { id, text: id })
  await expect(again.ask('send', { id, text: 'Other' })).rejects.toThrow('another message')
  await expect(again.ask('start', { id, prompt: id })).rejects.toThrow('archived turn')
  expect(await again.ask('view')).toEqual(view)
  await say(again, 'x'.repeat(5_000), 'failed')
  expect((await again.ask('history')).turns.at(-1).fault.message).toContain('did not accept')
  await say(again, 'Last', 'completed')
  expect(JSON.stringify(seen.at(-1).messages)).toMatch(/Q0.*Receipt 77.*Q119.*Last/)
})

test('keeps the text and the cost of a cancelled answer', async () => {
  const agent = node.entity(agents.anthropic, 'stopped')
  script = () => ({ text: 'Half more', hold: { at: 'more', until: new Promise(() => {}) } })
  await say(agent, 'Hi', 'running')
  await expect.poll(() => lastTurn(agent, 'running'), { timeout: 60_000 }).toMatchObject({ draft: 'Half ' })
  await agent.ask('cancel')
  await expect
    .poll(() => lastTurn(agent, 'failed'), { timeout: 60_000 })
    .toMatchObject({ draft: 'Half ', spentUsd: 0.00002 })
  expect(seen[0].cache_control).toEqual({ type: 'ephemeral' })
})

test("sends the hook's summary in place of old turns", async () => {
  const spec = { model: 'anthropic', instructions: 'Help.', contextLengthMax: 1_000 }
  const type = defineAgent('hooked', { ...spec, compact: ({ messages }) => `${messages.length} messages` })
  node.entities(type)
  script = () => ({ text: 'Fine' })
  for (const text of ['Old'.repeat(400), 'New']) await say(node.entity(type, 'a'), text, 'completed')
  expect(JSON.stringify(seen[1].messages)).toMatch(/^(?!.*Old).*2 messages.*New/)
})

test('reads a text file whatever type the browser gives it, and says why it refuses a file', async () => {
  const agent = node.entity(agents.compatible, 'files')
  const attach = (type, bytes) =>
    agent.ask('send', {
      id: type,
      text: '',
      files: [{ url: `data:${type};base64,${bytes.toString('base64')}` }],
    })
  script = () => ({ text: 'Fine' })
  for (const type of ['application/json', 'application/vnd.ms-excel', 'text/csv;charset=utf-8', '']) {
    await attach(type, Buffer.from(`\ufeffé;${type}`))
    await lastTurn(agent, 'completed')
    expect(seen.at(-1).messages.at(-1).content).toEqual([{ type: 'text', text: `file:\né;${type}` }])
  }
  await expect(attach('text/plain', Buffer.from('ab', 'utf16le'))).rejects.toThrow('UTF-8')
  await expect(attach('image/png', Buffer.alloc(800_000))).rejects.toThrow('750 kB')
})
