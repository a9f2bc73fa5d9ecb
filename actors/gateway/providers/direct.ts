// One chat request to an OpenAI-compatible server, for apps that do not require the gateway to run.
import { checkFinished, normalizeChat } from '../protocol/chat-collector.ts'
import { badResponse } from '../protocol/errors.ts'
import { Provider, readBody } from './provider.ts'
import type { ChatRequest, StreamEvent } from '../protocol/types.ts'

/** Returns the reply's text. No budget, cache, redaction or fallback applies. @throws {Fault} `provider-failed` */
export async function chatDirectly(
  { url, apiKey }: { readonly url: string; readonly apiKey?: string | undefined },
  request: ChatRequest,
  signal: AbortSignal,
): Promise<string> {
  const provider = new Provider('model', { url, apiKey: apiKey ?? '' }, async () => '', undefined, '')
  try {
    const response = await provider.post('chat', request, signal)
    const body = await readBody(response)
    if (response.statusCode !== 200) throw badResponse(`HTTP ${response.statusCode}`)
    const reply = Object(JSON.parse(body)) as StreamEvent
    checkFinished(reply)
    normalizeChat(reply)
    const { choices } = reply as { choices?: { message?: { content?: unknown } }[] }
    const content = choices?.[0]?.message?.content
    if (typeof content !== 'string' || content.trim() === '') throw badResponse('it has no text')
    return content
  } finally {
    provider.close()
  }
}
