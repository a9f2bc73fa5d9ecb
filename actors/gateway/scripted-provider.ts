// An OpenAI-compatible server on loopback for protocol and fault tests. It is not a model.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { doneFrame, frame } from './protocol/events.ts'
import { readBody } from './providers/provider.ts'
import type { ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { ChatRequest } from './protocol/types.ts'

/** Text, a tool call, or undefined if the script writes the response itself. */
export type ScriptedReply = string | { tool: string; input: unknown } | undefined
export type ProviderScript = (
  request: ChatRequest,
  response: ServerResponse,
) => ScriptedReply | Promise<ScriptedReply>

export interface ScriptedProvider extends AsyncDisposable {
  readonly url: string
  close(): Promise<void>
}

/** Every reply reports 10 input and 5 output tokens. A script that throws gives HTTP 500. */
export async function startScriptedProvider(script: ProviderScript, port = 0): Promise<ScriptedProvider> {
  const server = createServer((incoming, response) => {
    readBody(incoming.setEncoding('utf8'))
      .then(async (text) => {
        const request = JSON.parse(text) as ChatRequest
        const reply = await script(request, response)
        if (reply === undefined) return
        response.setHeader('content-type', request.stream ? 'text/event-stream' : 'application/json')
        response.end(encode(request, reply))
      })
      .catch((error: unknown) => {
        response.statusCode = 500
        response.end(String(error))
      })
  })
  await once(server.listen({ port, host: '127.0.0.1', backlog: 2_048 }), 'listening')
  const close = () => new Promise<void>((resolve) => server.close(() => resolve()).closeAllConnections())
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`,
    close,
    [Symbol.asyncDispose]: close,
  }
}

/** The same provider without a socket, for `service(origin, …)` of `simulateApp`. */
export function scriptedModel(
  script: (request: ChatRequest) => NonNullable<ScriptedReply> | Promise<NonNullable<ScriptedReply>>,
): (request: Request) => Promise<Response> {
  return async (incoming) => {
    const request = (await incoming.json()) as ChatRequest
    const headers = { 'content-type': request.stream ? 'text/event-stream' : 'application/json' }
    return new Response(encode(request, await script(request)), { headers })
  }
}

function encode({ model, stream, messages }: ChatRequest, reply: NonNullable<ScriptedReply>): string {
  const head = { id: 'chatcmpl-scripted', created: 0, model }
  const usage = { prompt_tokens: 10, completion_tokens: 5, total_tokens: 15 }
  const isText = typeof reply === 'string'
  const finish_reason = isText ? 'stop' : 'tool_calls'
  const message = isText
    ? { content: reply }
    : {
        content: null,
        tool_calls: [
          {
            index: 0,
            id: `call_${messages.length}`,
            type: 'function',
            function: { name: reply.tool, arguments: JSON.stringify(reply.input) },
          },
        ],
      }
  if (!stream)
    return JSON.stringify({
      ...head,
      object: 'chat.completion',
      usage,
      choices: [{ index: 0, message: { role: 'assistant', ...message }, finish_reason }],
    })
  const deltas = isText ? reply.split(/(?= )/).map((content) => ({ content })) : [message]
  const chunks = [
    ...[{ role: 'assistant' }, ...deltas].map((delta) => ({ choices: [{ index: 0, delta }] })),
    { choices: [{ index: 0, delta: {}, finish_reason }] },
    { choices: [], usage },
  ]
  return (
    chunks.map((chunk) => frame({ ...head, object: 'chat.completion.chunk', ...chunk })).join('') + doneFrame
  )
}
