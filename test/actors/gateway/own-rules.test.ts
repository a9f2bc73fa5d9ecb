// What the gateway does in a provider's place: stop sequences that it refuses, and names of tools that it refuses.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { ownStops } from '../../../actors/gateway/protocol/stop-sequences.ts'
import { providerRequest } from '../../../actors/gateway/providers/provider-request.ts'

const tokens = { input: 1, output: 1 }

test('a reply ends at the first refused stop sequence, however it is cut into chunks', () => {
  const text = (letters, minLength) =>
    fc.string({ unit: fc.constantFrom(...letters), minLength, maxLength: 3 })
  const stops = fc.array(text([' ', '\n'], 1), { minLength: 1, maxLength: 3 })
  const property = fc.property(stops, fc.array(text(['a', ' ', '\n'], 0)), (stop, chunks) => {
    const body = { model: 'm', stop }
    const translation = ownStops(body, true)!
    const whole = chunks.join('')
    const expected = whole.slice(
      0,
      Math.min(...stop.map((one) => `${whole}x${one}`.indexOf(one)), whole.length),
    )
    const stream = translation.stream(body, 0)
    const events = [
      ...chunks.map((content) => ({ delta: { content } })),
      { delta: {}, finish_reason: 'length' },
    ]
    const sent = events
      .flatMap((choice) => stream.event({ choices: [choice] }))
      .map(({ choices }) => choices![0]!)
    const reason = expected === whole ? 'length' : 'stop'
    expect(sent.map(({ delta }) => delta?.content ?? '').join('')).toBe(expected)
    expect(sent.flatMap(({ finish_reason }) => finish_reason ?? [])).toEqual([reason])
    const response = { choices: [{ message: { content: whole }, finish_reason: 'length' }] }
    expect(translation.response(response, tokens, body, 0)).toMatchObject({
      choices: [{ message: { content: expected }, finish_reason: reason }],
    })
    expect(translation.request(body)['stop']).toBeUndefined()
  })
  fc.assert(property, { numRuns: 500 })
})

const schema = { type: 'object', properties: { name: { type: 'string' } } }
const argumentsText = '{"name":"a.b"}'
const requests = {
  chat: (name) => ({
    messages: [
      { role: 'user', content: 'Hi' },
      {
        role: 'assistant',
        tool_calls: [{ id: 'c', type: 'function', function: { name, arguments: argumentsText } }],
      },
      { role: 'tool', tool_call_id: 'c', content: 'ok' },
    ],
    tools: [{ type: 'function', function: { name, parameters: schema } }],
    tool_choice: { type: 'function', function: { name } },
  }),
  messages: (name) => ({
    messages: [{ role: 'assistant', content: [{ type: 'tool_use', id: 'c', name, input: { name: 'a.b' } }] }],
    tools: [{ name, input_schema: schema }],
    tool_choice: { type: 'tool', name },
  }),
  responses: (name) => ({
    input: [{ type: 'function_call', call_id: 'c', name, arguments: argumentsText }],
    tools: [{ type: 'function', name, parameters: schema }],
  }),
}
const replies = {
  chat: (name) => ({
    choices: [{ message: requests.chat(name).messages[1], finish_reason: 'tool_calls' }],
  }),
  messages: (name) => ({ content: requests.messages(name).messages[0]!.content, stop_reason: 'tool_use' }),
  responses: (name) => ({ status: 'completed', output: requests.responses(name).input }),
}

test.each([
  ['chat', 'anthropic', undefined],
  ['chat', 'anthropic', 'native'],
  ['chat', 'openai', 'native'],
  ['chat', 'compatible', 'native'],
  ['messages', 'openai', undefined],
  ['responses', 'anthropic', undefined],
  ['responses', 'compatible', undefined],
])('%s through %s, %s: the provider sees a valid name, and the client its own', (api, type, mode) => {
  for (const name of ['calendar.list', `mcp__${'long_'.repeat(20)}`]) {
    const original = { model: 'm', ...requests[api](name) }
    const target = { model: 'm', provider: { name: 'p', type, hasResponses: type === 'openai' } }
    const request = providerRequest(api, original, target, mode)
    const sent = JSON.stringify(request.body)
    expect(sent).not.toContain(name)
    expect(sent).toContain('a.b')
    const [tool] = request.body['tools']
    const alias = tool.name ?? tool.function.name
    expect(alias).toMatch(/^[\w-]{1,64}$/)
    const reply = request.translations.reduce(
      (body, each) => each.response(body, tokens, original, 0),
      replies[request.api](alias),
    )
    expect(JSON.stringify(reply)).toContain(`"name":"${name}"`)
    expect(JSON.stringify(reply)).not.toContain(alias)
  }
})
