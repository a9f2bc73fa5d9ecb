// Serves an agent's chat request from a provider's Responses API. The provider stores nothing.
import { usageOf } from './chat-to-messages.ts'
import { annotationsOf, describeItem } from './part-details.ts'
import { isPackedState, statePrefix } from './reasoning.ts'
import type {
  ChatMessage,
  ChatPart,
  ChatRequest,
  Json,
  RequestBody,
  ResponseItem,
  StreamEncoder,
  StreamEvent,
  Tokens,
  ToolCall,
} from './types.ts'

const translated =
  /^(model|messages|stream|max_tokens|temperature|top_p|reasoning_effort|reasoning_summary|tools|tool_choice|response_format)$/

/** The Responses API has no seed, stop sequences or penalties, and no output limit below 16. */
export const canExpress = (body: RequestBody): boolean =>
  Object.keys(body).every((field) => translated.test(field)) && (body.max_tokens ?? 16) >= 16

function partOf(part: ChatPart): Json {
  if (part.type === 'image_url') return { type: 'input_image', image_url: part.image_url.url, detail: 'auto' }
  return part.type === 'file' ? { type: 'input_file', ...part.file } : { ...part, type: 'input_text' }
}

function itemsOf({
  role,
  content: given,
  tool_call_id,
  tool_calls = [],
  thinking_blocks = [],
}: ChatMessage): Json[] {
  const content = Array.isArray(given) ? given.map(partOf) : (given ?? '')
  if (role === 'tool') return [{ type: 'function_call_output', call_id: tool_call_id, output: content }]
  return [
    ...thinking_blocks.flatMap((block) =>
      'data' in block && isPackedState(block.data)
        ? [JSON.parse(block.data.slice(statePrefix.length)) as Json]
        : [],
    ),
    ...(content === '' && role === 'assistant' ? [] : [{ role, content }]),
    ...tool_calls.map(({ id, function: call }) => ({
      type: 'function_call',
      call_id: id,
      name: call.name,
      arguments: call.arguments,
    })),
  ]
}

export function request(body: RequestBody): Json {
  const {
    messages,
    tools,
    tool_choice,
    response_format: format,
    reasoning_effort: effort,
    reasoning_summary: summary,
    max_tokens: _,
    ...same
  } = body as ChatRequest
  return {
    ...same,
    input: messages.flatMap(itemsOf),
    store: false,
    // Strict mode is this API's default, and would make optional parameters required.
    tools: tools && Array.from(tools, (tool) => ({ type: 'function', strict: false, ...tool.function })),
    tool_choice:
      typeof tool_choice === 'object' ? { type: 'function', ...tool_choice.function } : tool_choice,
    text: format && {
      format: { type: format.type, ...(format.json_schema && { strict: false, ...format.json_schema }) },
    },
    ...(effort !== undefined && { reasoning: { effort, summary }, include: ['reasoning.encrypted_content'] }),
  }
}

/** A response can have several messages, such as a comment and then the answer. A chat reply has only one text. */
const messageSeparator = '\n\n'

const partsOf = ({ type, content }: ResponseItem) =>
  type === 'message' && Array.isArray(content) ? content : []

function choiceOf({ output, incomplete_details: cut }: StreamEvent): {
  message: ChatMessage
  finish_reason: string
} {
  const items = output as ResponseItem[]
  const parts = items.flatMap(partsOf)
  const texts = items.map((item) =>
    partsOf(item)
      .map(({ text }) => text ?? '')
      .join(''),
  )
  const annotations = items
    .flatMap(annotationsOf)
    .filter(({ type }) => type === 'url_citation')
    .map(({ type, ...url_citation }) => ({ type, url_citation }))
  const calls = items
    .filter(({ type }) => type === 'function_call')
    .map(({ call_id: id = '', name = '', arguments: json = '' }): ToolCall => ({
      id,
      type: 'function',
      function: { name, arguments: json },
    }))
  const message: ChatMessage = {
    role: 'assistant',
    content: texts.filter(Boolean).join(messageSeparator),
    ...(annotations.length > 0 && { annotations }),
    refusal: parts.find(({ refusal }) => refusal)?.refusal ?? null,
    ...(calls.length > 0 && { tool_calls: calls }),
    // Requests to other providers leave out blocks with this prefix.
    thinking_blocks: items
      .filter((item) => item.encrypted_content)
      .map((item) => ({ type: 'redacted_thinking', data: statePrefix + JSON.stringify(item) })),
  }
  if (cut) return { message, finish_reason: cut.reason === 'content_filter' ? cut.reason : 'length' }
  return { message, finish_reason: calls.length > 0 ? 'tool_calls' : 'stop' }
}

export function response(body: unknown, tokens: Tokens): Json {
  return { choices: [choiceOf(body as StreamEvent)], usage: usageOf(tokens) }
}

const chunkOf = (delta: Json): StreamEvent => ({ choices: [{ delta }] })

/** The calls that run are those of the finished response, because not every server streams their arguments. */
function lastChunk(whole: StreamEvent): StreamEvent {
  const { message, finish_reason } = choiceOf(whole)
  const tool_calls = Array.from(message.tool_calls ?? [], (call, index) => ({ ...call, index }))
  return { choices: [{ delta: { ...message, content: null, tool_calls }, finish_reason }] }
}

/** `reply-parts.ts` describes the fields `starts_part`, `describes_part` and `call_preview`. */
export function stream(): StreamEncoder {
  let text: 'none' | 'open' | 'ended' = 'none'
  /** The latest message or reasoning. */
  let open: { position: number | undefined; item: ResponseItem } = { position: undefined, item: {} }
  /** By position in the response's output. */
  const calls = new Map<number | undefined, { index: number; tool: string }>()

  function textChunks(content: string): StreamEvent[] {
    if (content === '') return []
    const separator = text === 'ended' ? [chunkOf({ starts_part: true, content: messageSeparator })] : []
    text = 'open'
    return [...separator, chunkOf({ content })]
  }

  function previewChunks(position: number | undefined, json: string): StreamEvent[] {
    const call = calls.get(position)
    return call ? [chunkOf({ call_preview: { ...call, text: json } })] : []
  }

  const startChunks = () => [
    chunkOf({ starts_part: true }),
    chunkOf({ describes_part: describeItem(open.item, false) }),
  ]

  return {
    event({
      type = '',
      delta,
      item: given,
      output_index: position,
      summary_index: summary,
      response: whole,
    }) {
      const item = (given ?? {}) as ResponseItem
      switch (type) {
        case 'response.output_item.added':
          if (text === 'open') text = 'ended'
          if (item.type === 'function_call') {
            calls.set(position, { index: calls.size, tool: item.name ?? '' })
            return [...previewChunks(position, ''), chunkOf({ describes_part: describeItem(item, false) })]
          }
          open = { position, item }
          return startChunks()
        case 'response.reasoning_summary_part.added':
          return summary === 0 ? [] : startChunks()
        case 'response.output_item.done':
          return position === open.position ? [chunkOf({ describes_part: describeItem(item, true) })] : []
        case 'response.function_call_arguments.delta':
          return previewChunks(position, delta as string)
        case 'response.output_text.delta':
          return textChunks(delta as string)
        case 'response.reasoning_summary_text.delta':
        case 'response.reasoning_text.delta':
          return [chunkOf({ reasoning: delta })]
        case 'response.completed':
        case 'response.incomplete':
          return whole ? [lastChunk(whole)] : []
        default:
          return []
      }
    },
    end: () => [],
  }
}
