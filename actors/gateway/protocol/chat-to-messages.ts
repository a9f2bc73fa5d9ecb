// Serves an OpenAI client from an Anthropic provider.
import { inOriginalOrder, isThinking, thinkingWithOrder } from './block-order.ts'
import { badResponse, untranslatable } from './errors.ts'
import { isObject, parseJson } from './json.ts'
import { annotationOf, describeBlock } from './part-details.ts'
import { reduceSchema } from './reduce-schema.ts'
import type {
  Block,
  ChatMessage,
  ChatPart,
  ChatRequest,
  Json,
  MessagesResponse,
  RequestBody,
  StreamEncoder,
  StreamEvent,
  Tokens,
  ToolCall,
} from './types.ts'

/** The stop reasons of a usable reply. Any other, such as `schema_enforcement_failed`, is a failure. */
const finishReasons: ReadonlyMap<string, string> = new Map([
  ['end_turn', 'stop'],
  ['stop_sequence', 'stop'],
  ['tool_use', 'tool_calls'],
  ['max_tokens', 'length'],
  ['model_context_window_exceeded', 'length'],
  ['pause_turn', 'length'],
  ['server_timeout', 'length'],
  ['compaction', 'length'],
  ['refusal', 'content_filter'],
])

export function checkStopReason(event: StreamEvent): void {
  const reason = (event.delta ?? event).stop_reason
  if (reason && !finishReasons.has(reason))
    throw badResponse(`it ended with "${reason.slice(0, 60)}"`, { blame: 'unsuitable' })
}

export function request(input: RequestBody): Json {
  const body = input as ChatRequest
  if ((body.n ?? 1) > 1) throw untranslatable('n')
  for (const field of ['logprobs', 'audio', 'functions', 'web_search_options'])
    if (body[field]) throw untranslatable(field)
  if (Object.keys(body['logit_bias'] ?? {}).length > 0) throw untranslatable('logit_bias')
  // A model copies a label that all of its own turns have, so its only name is stated once instead.
  const ownNames = new Set(body.messages.filter(({ role }) => role === 'assistant').map(({ name }) => name))
  const [ownName] = ownNames.size === 1 ? ownNames : []
  const system: Json[] = []
  const messages: { role: string; content: Json[] }[] = []
  for (const message of body.messages) {
    const isLabelled = message.role !== 'assistant' || ownName === undefined
    const content = blocksOf(message, isLabelled ? message.name : undefined)
    const role = message.role === 'tool' ? 'user' : message.role
    const previous = messages.at(-1)
    if (role === 'system' || role === 'developer') system.push(...content)
    else if (previous?.role === role) previous.content.push(...content)
    else if (content.length > 0 || role === 'user') messages.push({ role, content })
  }
  // Anthropic refuses an empty turn, and would continue the assistant's turn if the user's were left out.
  if (messages.length === 0) messages.push({ role: 'user', content: [] })
  for (const { content } of messages)
    if (content.length === 0) content.push({ type: 'text', text: '(empty)' })
  const last = messages.at(-1)?.role === 'assistant' ? messages.at(-1)?.content.at(-1) : undefined
  if (typeof last?.['text'] === 'string') last['text'] = last['text'].trimEnd()
  if (ownName) system.push({ type: 'text', text: `Your name in this conversation is ${ownName}.` })
  if (body.response_format?.type === 'json_object')
    system.push({ type: 'text', text: 'Reply with one JSON object and nothing else.' })
  const schema = body.response_format?.json_schema?.schema
  const reduced = schema && reduceSchema(schema)
  if (schema && !reduced)
    system.push({
      type: 'text',
      text: `Reply with nothing but JSON of this schema: ${JSON.stringify(schema)}`,
    })
  return {
    messages,
    system: system.length > 0 ? system : undefined,
    stream: body.stream ?? undefined,
    ...samplingOf(body),
    thinking: body['thinking'] ?? undefined,
    cache_control: body['cache_control'] ?? undefined,
    speed: body['speed'] ?? undefined,
    inference_geo: body['inference_geo'] ?? undefined,
    stop_sequences: body['stop'] ? [body['stop']].flat() : undefined,
    ...(body.tools?.length && {
      tools: body.tools.map(toolOf),
      tool_choice: toolChoice(body),
    }),
    output_config: reduced && { format: { type: 'json_schema', schema: reduced } },
  }
}

function toolOf({ function: tool }: NonNullable<ChatRequest['tools']>[number]): Json {
  const schema = { type: 'object', ...(tool.parameters ?? (tool.strict && { properties: {} })) }
  const reduced = tool.strict ? reduceSchema(schema) : undefined
  return {
    name: tool.name,
    description: tool.description ?? undefined,
    strict: tool.strict ? reduced !== undefined : (tool.strict ?? undefined),
    input_schema: reduced ?? schema,
  }
}

/** Anthropic accepts only one of the two. The temperature wins, unless it has its default. */
function samplingOf({ temperature, top_p }: ChatRequest): Json {
  if (typeof top_p === 'number' && top_p !== 1 && (temperature ?? 1) === 1) return { top_p }
  return typeof temperature === 'number' ? { temperature: Math.min(temperature, 1) } : {}
}

function toolChoice(body: ChatRequest): Json {
  const choice = body.tool_choice ?? 'auto'
  if (choice === 'none') return { type: 'none' }
  const serial = body['parallel_tool_calls'] === false ? { disable_parallel_tool_use: true } : {}
  if (typeof choice === 'object') return { type: 'tool', name: choice.function.name, ...serial }
  return { type: choice === 'required' ? 'any' : 'auto', ...serial }
}

/** Anthropic's messages have no name, so it precedes the content as text. A tool's result is identified by its call. */
function blocksOf(message: ChatMessage, name: string | undefined): Json[] {
  const { role, content, refusal, tool_calls, tool_call_id, thinking_blocks } = message
  for (const field of ['audio', 'function_call'])
    if (Reflect.get(message, field)) throw untranslatable(`a message with ${field}`)
  const parts: ChatPart[] = Array.isArray(content)
    ? content
    : [{ type: 'text', text: (content ?? '') + (refusal ?? '') }]
  const blocks = parts.map(blockOf).filter(({ text }) => typeof text !== 'string' || text.trim() !== '')
  if (role === 'tool')
    return [
      { type: 'tool_result', tool_use_id: tool_call_id, content: blocks.length > 0 ? blocks : undefined },
    ]
  const calls = (tool_calls ?? []).map(earlierToolUseOf)
  if (blocks.length + calls.length === 0) return []
  const label = name ? [{ type: 'text', text: `${name}:` }] : []
  return inOriginalOrder(thinking_blocks ?? [], [...label, ...blocks], calls)
}

/** A conversation can hold a call whose arguments were not a JSON object, which Anthropic cannot represent. */
function earlierToolUseOf(call: ToolCall): Block {
  try {
    return toolUseOf(call)
  } catch {
    const { name, arguments: invalid_arguments } = call.function
    return { type: 'tool_use', id: call.id, name, input: { invalid_arguments } }
  }
}

function blockOf(part: ChatPart): Json {
  if (part.type === 'text') return { ...part }
  if (part.type === 'refusal') return { type: 'text', text: part.refusal }
  if (part.type === 'file' && part.file.file_data) {
    const data = part.file.file_data.replace(/^data:application\/pdf;base64,/, '')
    if (data.startsWith('data:')) throw untranslatable('a file other than a PDF')
    return { type: 'document', source: { type: 'base64', media_type: 'application/pdf', data } }
  }
  if (part.type !== 'image_url') throw untranslatable('content other than text, images and inline PDFs')
  const { url } = part.image_url
  const header = /^data:([^;,]+);base64,/.exec(url)
  const source = header
    ? { type: 'base64', media_type: header[1], data: url.slice(header[0].length) }
    : { type: 'url', url }
  return { type: 'image', source }
}

export function toolUseOf({ id, function: call }: ToolCall): Block {
  const input = parseJson(call.arguments || '{}')
  if (!isObject(input)) throw new TypeError('The arguments are not an object')
  return { type: 'tool_use', id, name: call.name, input }
}

export function assistantMessageOf(blocks: readonly Block[]): ChatMessage {
  const text = blocks.map((block) => (block.type === 'text' ? block.text : '')).join('')
  const calls = blocks
    .filter((block) => block.type === 'tool_use')
    .map(({ id, name, input }): ToolCall => ({
      id,
      type: 'function',
      function: { name, arguments: JSON.stringify(input) },
    }))
  return calls.length === 0
    ? { role: 'assistant', content: text }
    : { role: 'assistant', content: text || null, tool_calls: calls }
}

export function usageOf({ input, output, cacheRead = 0 }: Tokens): Record<string, unknown> {
  const prompt_tokens_details = { cached_tokens: cacheRead }
  return {
    prompt_tokens: input,
    completion_tokens: output,
    total_tokens: input + output,
    prompt_tokens_details,
  }
}

export function response(body: unknown, tokens: Tokens, _request: RequestBody, atMs: number): Json {
  const { id, model, content, stop_reason } = body as MessagesResponse
  const choice = {
    index: 0,
    message: {
      ...assistantMessageOf(content),
      ...(content.some(isThinking) && { thinking_blocks: thinkingWithOrder(content) }),
    },
    finish_reason: finishReasons.get(stop_reason) ?? 'stop',
  }
  return {
    id,
    object: 'chat.completion',
    created: Math.floor(atMs / 1_000),
    model,
    choices: [choice],
    usage: usageOf(tokens),
  }
}

export function stream({ stream_options }: RequestBody, atMs: number): StreamEncoder {
  const head = { id: '', model: '', object: 'chat.completion.chunk', created: Math.floor(atMs / 1_000) }
  const chunk = (delta: Json, finish_reason: string | null = null): StreamEvent[] => [
    { ...head, choices: [{ index: 0, delta, finish_reason }] },
  ]
  const blocks: Block[] = []
  let index = -1
  let lacksArguments = false
  const argumentsChunk = (text: string) => {
    lacksArguments = false
    return chunk({ tool_calls: [{ index, function: { arguments: text } }] })
  }
  return {
    event({ type, message, content_block: block, delta }) {
      if (message) {
        head.id = message.id ?? ''
        head.model = message.model ?? ''
        return chunk({ role: 'assistant', content: '' })
      }
      if (block) blocks.push({ ...block })
      const open = blocks.at(-1)
      if (open?.type === 'text') open.text += delta?.text ?? ''
      if (open?.type === 'thinking') {
        open.thinking += delta?.thinking ?? ''
        open.signature = delta?.signature ?? open.signature
      }
      if (block?.type === 'tool_use') {
        lacksArguments = true
        return chunk({
          tool_calls: [
            { index: ++index, id: block.id, type: 'function', function: { name: block.name, arguments: '' } },
          ],
        })
      }
      if (type === 'content_block_stop' && lacksArguments) return argumentsChunk('{}')
      if (delta?.partial_json) return argumentsChunk(delta.partial_json)
      if (delta?.text) return chunk({ content: delta.text })
      if (!delta?.stop_reason) return []
      // The blocks are sent once and whole, because SDKs replace unknown fields instead of appending to them.
      const thinking = blocks.some(isThinking) ? { thinking_blocks: thinkingWithOrder(blocks) } : {}
      return chunk(thinking, finishReasons.get(delta.stop_reason))
    },
    end: (tokens) =>
      stream_options?.include_usage ? [{ ...head, choices: [], usage: usageOf(tokens) }] : [],
  }
}

/** For agents, adds what an OpenAI client does not expect: reasoning, citations and the boundaries of blocks. */
export function streamWithParts(body: RequestBody, atMs: number): StreamEncoder {
  const encoder = stream(body, atMs)
  // As in the AI SDK, the sources follow all other parts.
  const annotations: Json[] = []
  let open: Json & { citations: Json[] } = { citations: [] }
  const partDeltaOf = ({ type, content_block: block, delta }: StreamEvent): Json | undefined => {
    if (block) {
      open = { ...block, citations: [] }
      return { starts_part: true }
    }
    if (type === 'content_block_stop') return { describes_part: describeBlock(open) }
    if (delta?.thinking) return { reasoning: delta.thinking }
    if (delta?.signature) open['signature'] = delta.signature
    if (delta?.citation) open.citations.push(delta.citation)
    if (delta?.citation?.url) annotations.push(annotationOf(delta.citation))
    return delta?.stop_reason ? { annotations } : undefined
  }
  return {
    ...encoder,
    event(event) {
      const delta = partDeltaOf(event)
      return [...(delta ? [{ choices: [{ delta }] }] : []), ...encoder.event(event)]
    },
  }
}
