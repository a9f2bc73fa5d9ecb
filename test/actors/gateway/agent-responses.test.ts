// What an agent reads of an answer from the Responses API.
import { expect, test } from 'vitest'
import { response, stream } from '../../../actors/gateway/protocol/chat-to-responses.ts'
import { reasoningOf, sourcesOf } from '../../../actors/gateway/protocol/reply-extras.ts'

test('separates messages, and keeps reasoning and citations', () => {
  const source = { url: 'https://example.com/', title: 'A' }
  const output = [
    { type: 'message', content: [{ type: 'output_text', text: 'One.', annotations: [] }] },
    {
      type: 'message',
      content: [{ type: 'output_text', text: 'Two.', annotations: [{ type: 'url_citation', ...source }] }],
    },
  ]
  const events = [
    { type: 'response.reasoning_summary_text.delta', delta: 'Hm' },
    ...output.flatMap((item) => [
      { type: 'response.output_item.added', item },
      ...Array.from(item.content[0].text, (delta) => ({ type: 'response.output_text.delta', delta })),
    ]),
    { type: 'response.completed', response: { output } },
  ]
  const encoder = stream()
  const deltas = events.flatMap((event) => encoder.event(event)).map(({ choices }) => choices[0].delta)
  expect(deltas.map(({ content }) => content ?? '').join('')).toBe('One.\n\nTwo.')
  expect(deltas.map(reasoningOf).join('')).toBe('Hm')
  expect(deltas.flatMap(sourcesOf)).toEqual([source])
  expect(response({ output }, { input: 1, output: 1 }).choices[0].message.content).toBe('One.\n\nTwo.')
})
