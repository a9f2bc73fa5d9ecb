// Reads and writes server-sent events.
import { badResponse } from './errors.ts'
import { parseJson } from './json.ts'
import { modelBodyBytesMax } from './request.ts'
import type { Json, StreamEncoder, StreamEvent } from './types.ts'

export const doneFrame = 'data: [DONE]\n\n'
export const keepAliveFrame = ': keep-alive\n\n'

export function frame(event: Json | StreamEvent): string {
  const name = typeof event.type === 'string' ? `event: ${event.type}\n` : ''
  return `${name}data: ${JSON.stringify(event)}\n\n`
}

const endsResponse = ({ type }: StreamEvent) =>
  type === 'response.completed' || type === 'response.incomplete'

export const hasStopReason = (event: StreamEvent): boolean =>
  endsResponse(event) ||
  Boolean(event.delta?.stop_reason ?? event.choices?.some((choice) => choice.finish_reason))

/** The end of a block or an item, which can be the answer's last. */
export const endsPart = ({ type }: StreamEvent): boolean =>
  type === 'content_block_stop' || type?.endsWith('.done') === true

/** Matches every event that has usage, an error or a new id, or that ends a part or a stream. A false match only costs a parse. */
const significant =
  /"usage"\s*:\s*\{|"error"|_reason"\s*:\s*"|"choices"\s*:\s*\[\s*\]|"(?:response|item|audio|container|file_id)"\s*:|_stop"|\.done"|\[DONE\]/g
const deltaText =
  /"(?:content|reasoning_content|arguments|text|thinking|partial_json|delta)"\s*:\s*"([^"\\]*(?:\\.[^"\\]*)*)"/g

/** The end of the whole frames from `start` on that come before the next significant event. */
function endOfPlainFrames(text: string, start: number): number {
  significant.lastIndex = start
  const last = text.lastIndexOf('\n\n', significant.exec(text)?.index ?? text.length)
  return last < start ? start : last + 2
}

/** The size of the output in frames that were not parsed. */
export function outputBytesOf(frames: string): number {
  let bytes = 0
  for (const [, text = ''] of frames.matchAll(deltaText))
    bytes += Buffer.byteLength(text.includes('\\') ? text.replaceAll(/\\u.{4}|\\./g, '.') : text)
  return bytes
}

/**
 * Yields the events of each chunk, which may be none. With `keepsFrames`, a run of frames after the first content that
 * only adds output is yielded as its text. Throws if the stream reports an error or ends early. `faultOf` also gets the
 * events that will not be yielded, because they can have usage.
 */
export async function* readEvents(
  chunks: AsyncIterable<string>,
  faultOf: (error: string, unread: readonly (StreamEvent | string)[]) => Error,
  keepsFrames: boolean,
): AsyncGenerator<(StreamEvent | string)[], void> {
  let rest = ''
  let data = ''
  let hasBegun = false
  let isAtFrame = false
  let hasStopped = false
  let isComplete = false
  for await (const chunk of chunks) {
    const events: (StreamEvent | string)[] = []
    if (rest.length + data.length > modelBodyBytesMax) throw badResponse('an event is too large')
    const text = rest + chunk
    let start = 0
    // Searching only the chunk keeps a long line from being scanned again and again.
    const hasLine = chunk.includes('\n')
    while (hasLine && start < text.length) {
      if (isAtFrame && hasBegun && !hasStopped) {
        const plainEnd = endOfPlainFrames(text, start)
        if (plainEnd > start) events.push(text.slice(start, plainEnd))
        start = plainEnd
      }
      const end = text.indexOf('\n', start)
      if (end < 0) break
      const line = text.slice(start, end).trim()
      // Frames that end with CRLF are always parsed.
      isAtFrame = end === start
      start = end + 1
      if (line.startsWith('data:')) data += line.slice('data:'.length).trimStart()
      if (data === '[DONE]') isComplete = true
      if (line !== '' || data === '' || isComplete) continue
      const event = parseResponse(data) as StreamEvent
      data = ''
      if (event.error || event.type === 'error' || event.type === 'response.failed')
        throw faultOf(JSON.stringify(event.response ?? event), [...events, event])
      hasBegun ||= keepsFrames && hasContent(event)
      hasStopped ||= hasStopReason(event)
      isComplete = endsResponse(event) || event.type === 'message_stop'
      events.push(event)
    }
    rest = text.slice(start)
    yield events
  }
  if (!hasStopped || !(isComplete || rest.trim() === doneFrame.trim()))
    throw badResponse('the stream was truncated')
}

/** False for the events that only open a stream. */
export function hasContent({ type, choices }: StreamEvent): boolean {
  if (type !== undefined) return /[._](delta|done)$/.test(type)
  return (choices ?? []).some(({ delta }) =>
    Object.entries(delta ?? {}).some(([field, value]) => field !== 'role' && Boolean(value)),
  )
}

/** A syntax error would quote the response, which must not reach the logs. */
export function parseResponse(text: string): unknown {
  try {
    return parseJson(text)
  } catch {
    throw badResponse('it is not valid JSON')
  }
}

/** For a client and a provider of the same API. Usage is always requested, and hidden unless the client asked too. */
export function passThrough(includesUsage: boolean): StreamEncoder {
  const last: StreamEvent[] = []
  return {
    event(event) {
      if (event.choices?.length === 0 && !includesUsage) return []
      if (!endsResponse(event) && event.type !== 'message_stop') return [event]
      last.push(event)
      return []
    },
    end: () => last,
  }
}

export function pipe(first: StreamEncoder, second: StreamEncoder): StreamEncoder {
  const encode = (events: StreamEvent[]) => events.flatMap((event) => second.event(event))
  return {
    event: (event) => encode(first.event(event)),
    end: (tokens) => [...encode(first.end(tokens)), ...second.end(tokens)],
  }
}
