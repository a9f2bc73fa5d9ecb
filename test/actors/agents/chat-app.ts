// A service with agents and a scripted model, and the AI SDK's chat on it.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Chat } from '@ai-sdk/react'
import { defineApp, startService } from 'troupe'
import { chatTransport, connect } from 'troupe/client'
import { startScriptedProvider } from 'troupe/gateway'
import { freePort } from '../../support/programs.ts'

/** A token is its user's name. Every model call costs $0.00005. */
export async function startChatApp(agents, script) {
  const cleanup = new AsyncDisposableStack()
  const folder = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'troupe-chat-')))
  const provider = cleanup.use(await startScriptedProvider(script))
  const rule = {
    role: 'user',
    messages: ['send', 'attach', 'cancel', 'history', 'decide'],
    watch: true,
    query: ({ caller }) => ({ owner: caller.id }),
  }
  const app = defineApp({
    name: 'chats',
    requires: ['agents'],
    entities: agents,
    auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
    access: Object.fromEntries(
      agents.map(({ name }) => [name, name === 'plain' ? { ...rule, query: true } : rule]),
    ),
  })
  const route = (model, provider = 'p') => ({
    targets: [{ provider, model, price: { input: 0, output: 10 } }],
  })
  const gateway = {
    providers: {
      p: { url: provider.url },
      openai: { type: 'openai', url: provider.url },
      anthropic: { type: 'anthropic', url: provider.url },
    },
    models: {
      chat: route('chat'),
      large: route('large'),
      responses: route('responses', 'openai'),
      messages: route('messages', 'anthropic'),
    },
  }
  const http = { listen: `127.0.0.1:${await freePort()}` }
  const service = cleanup.use(
    await startService({ apps: [app], config: { gateway }, data: folder.path, threads: 0, log: false, http }),
  )
  async function open(type, key, user = 'ada', options = {}) {
    const client = cleanup.adopt(connect(service.url, { token: user }), (one) => one.close())
    const transport = chatTransport(client.entity(type, key), { typedParts: true, ...options })
    return { client, transport, chat: new Chat({ transport, messages: await transport.messages() }) }
  }
  return { node: service.node, providerUrl: provider.url, open, close: () => cleanup.disposeAsync() }
}

export function streamDeltas(response, deltas, finish_reason = 'stop') {
  const choices = [...deltas.map((delta) => ({ index: 0, delta })), { index: 0, delta: {}, finish_reason }]
  const frames = choices.map((choice) => `data: ${JSON.stringify({ choices: [choice] })}\n\n`)
  response.writeHead(200, { 'content-type': 'text/event-stream' }).end(`${frames.join('')}data: [DONE]\n\n`)
}
