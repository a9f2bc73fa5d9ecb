// A history of item references survives a crash of the gateway in the middle of an answer.
import { setTimeout as sleep } from 'node:timers/promises'
import OpenAI from 'openai'
import { startScriptedProvider } from 'troupe/gateway'
import { expect, test } from 'vitest'
import { serveProcesses } from '../../support/serve.ts'
import { streamBlocks } from '../agents/block-streams.ts'

const apis = ['responses', 'chat', 'messages']
const question = { role: 'user', content: 'Which code?' }
const blocks = [
  { type: 'reasoning', pieces: ['Hm'] },
  { type: 'text', pieces: ['It is ', '47', '11', 'never sent'] },
]
const search = { id: 'ws_1', type: 'web_search_call', status: 'completed' }

test('gives the model all text that the client had before kill -9, until the response is deleted', async () => {
  let seen
  await using provider = await startScriptedProvider((request, response) => {
    seen = JSON.stringify(request)
    if (seen.includes('item_reference')) return void response.writeHead(404).end('{}')
    if (!request.stream) return request.input ? void response.end('{"output":[]}') : 'Fine'
    return streamBlocks(request.model, response, blocks, (json) => {
      if (/output_item.added.*"message"/.test(json))
        for (const type of ['response.output_item.added', 'response.output_item.done'])
          response.write(`data: ${JSON.stringify({ type, item: search })}\n\n`)
      return json.includes('never sent') ? new Promise(() => {}) : sleep(30)
    })
  })
  const { url } = provider
  const providers = {
    openai: { type: 'openai', url, models: ['responses'] },
    anthropic: { type: 'anthropic', url, models: ['messages'] },
    other: { url, models: ['chat'] },
  }
  await using service = await serveProcesses({ apps: ['gateway'], config: { gateway: { providers } } })
  const [node] = service.nodes
  const [owner, stranger] = await Array.fromAsync(['owner', 'stranger'], async (name) => {
    const { key: apiKey } = await node.call('gateway key create', { name })
    return new OpenAI({ baseURL: `${node.url}/v1`, apiKey, maxRetries: 0 }).responses
  })
  const answers = await Array.fromAsync(apis, async (model) => {
    // The stream stays open, because the gateway would store a stopped answer.
    const stream = (await owner.create({ model, stream: true, input: [question] }))[Symbol.asyncIterator]()
    const events = []
    while (events.at(-1)?.delta !== '11') events.push((await stream.next()).value)
    const references = events
      .filter(({ type }) => type === 'response.output_item.added')
      .map(({ item }) => ({ type: 'item_reference', id: item.id }))
    return { stream, id: events[0].response.id, input: [question, ...references, question] }
  })
  await node.kill()
  await node.restart()

  for (const { stream, id, input } of answers) {
    await expect(stream.next()).rejects.toThrow('terminated')
    for (const model of ['responses', 'chat']) {
      await owner.create({ model, input, store: false })
      expect(seen).toContain('"It is 4711"')
    }
    const request = { model: 'responses', input, store: false }
    await expect(stranger.create(request)).rejects.toMatchObject({ status: 404 })
    await owner.delete(id)
    await expect(owner.create(request)).rejects.toThrow(/404/)
  }
})
