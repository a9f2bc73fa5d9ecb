// Ends a chat reply at the stop sequences that its provider would refuse. The provider still bills all that it writes.
import type { ChatResponse, Json, RequestBody, StreamEncoder, StreamEvent, Translation } from './types.ts'

/** Stop sequences that OpenAI accepts in one request. */
const openAiStops = 4

/** For a chat request. Undefined if the provider takes all of its stop sequences. */
export function ownStops(body: RequestBody, isForAnthropic: boolean): Translation | undefined {
  const stops = [body['stop'] ?? []].flat().filter((stop) => typeof stop === 'string')
  const sent = isForAnthropic ? stops.filter((stop) => stop.trim() !== '') : stops.slice(0, openAiStops)
  if (sent.length === stops.length) return undefined
  const own = stops.filter((stop) => stop !== '' && !sent.includes(stop))
  return {
    request: (request) => ({ ...request, stop: sent.length > 0 ? sent : undefined }),
    response: (response) => cutResponse(response as ChatResponse, own),
    stream: () => cutStream(own),
  }
}

/** The text before the first stop sequence; undefined if it has none. */
function before(text: string, stops: readonly string[]): string | undefined {
  const places = stops.map((stop) => text.indexOf(stop)).filter((place) => place >= 0)
  return places.length === 0 ? undefined : text.slice(0, Math.min(...places))
}

function cutResponse(response: ChatResponse, stops: readonly string[]): Json {
  const choices = Array.from(response.choices, (choice) => {
    const { tool_calls: _calls, ...message } = choice.message
    const content = typeof message.content === 'string' ? before(message.content, stops) : undefined
    return content === undefined
      ? choice
      : { ...choice, message: { ...message, content }, finish_reason: 'stop' }
  })
  return { ...response, choices }
}

function cutStream(stops: readonly string[]): StreamEncoder {
  /** The end of the text so far, which may be the start of a stop sequence. */
  let held = ''
  let hasStopped = false
  const mayGrowIntoStop = (end: string): boolean => stops.some((stop) => stop !== end && stop.startsWith(end))
  return {
    event(event): StreamEvent[] {
      const [choice] = event.choices ?? []
      if (choice === undefined) return [event]
      const { delta = {}, finish_reason: reason } = choice
      if (hasStopped)
        return reason ? [{ ...event, choices: [{ ...choice, delta: {}, finish_reason: 'stop' }] }] : []
      const text = held + (delta.content ?? '')
      if (text === '') return [event]
      // A longer sequence that began earlier may still be completed, so nothing after its start is decided yet.
      let end = reason || delta.tool_calls ? text.length : 0
      while (end < text.length && !mayGrowIntoStop(text.slice(end))) end++
      const cut = before(text, stops)
      hasStopped = cut !== undefined && cut.length <= end
      held = hasStopped ? '' : text.slice(end)
      const next = hasStopped
        ? { delta: { content: cut ?? '' }, finish_reason: reason ? 'stop' : null }
        : { delta: { ...delta, content: text.slice(0, end) } }
      return [{ ...event, choices: [{ ...choice, ...next }] }]
    },
    end: () => [],
  }
}
