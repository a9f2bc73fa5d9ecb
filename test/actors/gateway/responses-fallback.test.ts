// Agents reach a provider of the type `openai` that has only `/chat/completions`.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { defineActor, startService } from 'troupe'
import { chat } from 'troupe/gateway'

const request = { model: 'm', messages: [{ role: 'user', content: 'Hi' }] }
const caller = defineActor('caller', {
  on: {
    chat: (self, isStreamed: boolean) =>
      chat(self, request, { mode: 'native', skipsCache: true, ...(isStreamed && { onText() {} }) }).then(
        ({ message }) => message.content,
        () => 'failed',
      ),
  },
})
const [responses, completions] = ['/v1/responses', '/v1/chat/completions']

test.each([
  [404, {}, false, 'Hello', [responses, completions, completions]],
  [405, {}, true, 'Hello', [responses, completions, completions]],
  [400, {}, false, 'failed', [responses, responses]],
  [404, { responses: true }, false, 'failed', [responses, responses]],
])(
  '/responses answers %i with the settings %o',
  async (status, settings, isStreamed, reply, expectedPaths) => {
    const paths: unknown[] = []
    await using provider = createServer(async (incoming, response) => {
      const { messages, stream } = (await json(incoming)) as any
      paths.push(incoming.url)
      if (incoming.url !== completions || messages === undefined)
        return void response.writeHead(status).end('No')
      const choice = {
        index: 0,
        [stream ? 'delta' : 'message']: { role: 'assistant', content: 'Hello' },
        finish_reason: 'stop',
      }
      const body = JSON.stringify({ choices: [choice], usage: { prompt_tokens: 1, completion_tokens: 1 } })
      response.writeHead(200, { 'content-type': stream ? 'text/event-stream' : 'application/json' })
      response.end(stream ? `data: ${body}\n\ndata: [DONE]\n\n` : body)
    }).listen(0, '127.0.0.1')
    await once(provider, 'listening')
    const gateway = {
      providers: {
        proxy: { type: 'openai', url: `http://127.0.0.1:${(provider.address() as any).port}`, ...settings },
      },
      models: { m: { targets: [{ provider: 'proxy', model: 'm', price: { input: 1, output: 1 } }] } },
    }
    await using service = await startService({
      apps: ['gateway'],
      config: { gateway },
      temporary: true,
      threads: 0,
      http: { listen: '127.0.0.1:0' },
    })
    const ref = await service.node.spawn(caller)
    for (let call = 0; call < 2; call++)
      expect(await ref.ask('chat', isStreamed, { timeoutMs: 60_000 })).toBe(reply)
    expect(paths).toEqual(expectedPaths)
  },
)
