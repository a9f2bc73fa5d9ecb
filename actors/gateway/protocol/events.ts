// Reads and writes server-sent events, and collects token usage.
import { badResponse } from './errors.ts'
import { modelBodyBytesMax } from './request.ts'
import type { Api, Json, StreamEncoder, StreamEvent, Tokens, WireUsage } from './types.ts'

export const doneFrame = 'data: [DONE]\n\n'

export function frame(event: Json | StreamEvent): string {
  const name = typeof event.type === 'string' ? `event: ${event.type}\n` : ''
  return `${name}data: ${JSON.stringify(event)}\n\n`
}

/** Yields a provider's events. Throws if the stream reports an error or ends before its final marker. */
export async function* readEvents(chunks: AsyncIterable<string>): AsyncGenerator<StreamEvent, void> {
  let rest = ''
  let data = ''
  let hasStopReason = false
  let isComplete = false
  for await (const chunk of chunks) {
    const lines = chunk.split('\n')
    lines[0] = rest + (lines[0] ?? '')
    rest = lines.pop() ?? ''
    if (rest.length + data.length > modelBodyBytesMax) throw badResponse('an event is too large')
    for (const line of lines.map((text) => text.trim())) {
      if (line.startsWith('data:')) data += line.slice('data:'.length).trimStart()
      if (data === '[DONE]') isComplete = true
      if (line !== '' || data === '' || isComplete) continue
      const event = parseResponse(data) as StreamEvent
      data = ''
      if (event.error) throw badResponse('the stream reported an error')
      hasStopReason ||= Boolean(
        event.delta?.stop_reason ?? event.choices?.some((choice) => choice.finish_reason),
      )
      if (event.type === 'message_stop') isComplete = true
      else yield event
    }
  }
  if (!hasStopReason || !(isComplete || rest.trim() === doneFrame.trim()))
    throw badResponse('the stream was truncated')
}

/** A syntax error would quote the response, which must not reach the logs. */
export function parseResponse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw badResponse('it is not valid JSON')
  }
}

/** For a client and a provider of the same API. Usage is always requested, and hidden unless the client asked too. */
export function passThrough(api: Api, includesUsage: boolean): StreamEncoder {
  return {
    event: (event) => (event.choices?.length === 0 && !includesUsage ? '' : frame(event)),
    end: () => (api === 'chat' ? doneFrame : frame({ type: 'message_stop' })),
  }
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0

export function readUsage(usage: WireUsage | null | undefined, into: Partial<Tokens>): void {
  if (!usage) return
  const input = usage.prompt_tokens ?? usage.input_tokens
  const output = usage.completion_tokens ?? usage.output_tokens
  const cached = (usage.cache_read_input_tokens ?? 0) + (usage.cache_creation_input_tokens ?? 0)
  if (isCount(input)) into.input = input + (isCount(cached) ? cached : 0)
  if (isCount(output)) into.output = output
}
