// Serves an OpenAI client from an Anthropic provider.
import { untranslatable } from './errors.ts'
import { doneFrame, frame } from './events.ts'
import type {
  Block,
  ChatMessage,
  ChatPart,
  ChatRequest,
  Json,
  MessagesResponse,
  RequestBody,
  StreamEncoder,
  Tokens,
  ToolCall,
} from './types.ts'

const finishReasons: Record<string, string> = {
  max_tokens: 'length',
  model_context_window_exceeded: 'length',
  tool_use: 'tool_calls',
  refusal: 'content_filter',
}

export function request(input: RequestBody): Json {
  const body = input as ChatRequest
  if ((body.n ?? 1) > 1) throw untranslatable('n')
  for (const field of ['logprobs', 'audio', 'functions']) if (body[field]) throw untranslatable(field)
  const system: Json[] = []
  const messages: { role: string; content: Json[] }[] = []
  for (const message of body.messages) {
    const content = blocksOf(message)
    const role = message.role === 'tool' ? 'user' : message.role
    const previous = messages.at(-1)
    if (role === 'system' || role === 'developer') system.push(...content)
    else if (previous?.role === role) previous.content.push(...content)
    else messages.push({ role, content })
  }
  if (body.response_format?.type === 'json_object')
    system.push({ type: 'text', text: 'Reply with one JSON object and nothing else.' })
  const schema = body.response_format?.json_schema?.schema
  return {
    messages,
    system: system.length > 0 ? system : undefined,
    stream: body.stream ?? undefined,
    temperature: typeof body.temperature === 'number' ? Math.min(body.temperature, 1) : undefined,
    top_p: body['top_p'] ?? undefined,
    stop_sequences: body['stop'] ? [body['stop']].flat() : undefined,
    tools: body.tools?.map(({ function: { name, description, parameters, strict } }) => ({
      name,
      description,
      strict,
      input_schema: parameters ?? { type: 'object' },
    })),
    tool_choice: body.tools ? toolChoice(body) : undefined,
    output_config: schema && { format: { type: 'json_schema', schema } },
  }
}

function toolChoice(body: ChatRequest): Json {
  const choice = body.tool_choice ?? 'auto'
  if (choice === 'none') return { type: 'none' }
  const serial = body['parallel_tool_calls'] === false ? { disable_parallel_tool_use: true } : {}
  if (typeof choice === 'object') return { type: 'tool', name: choice.function.name, ...serial }
  return { type: choice === 'required' ? 'any' : 'auto', ...serial }
}

function blocksOf({ role, content, tool_calls, tool_call_id }: ChatMessage): Json[] {
  const blocks = Array.isArray(content) ? content.map(blockOf) : []
  if (typeof content === 'string' && content !== '') blocks.push({ type: 'text', text: content })
  if (role === 'tool') return [{ type: 'tool_result', tool_use_id: tool_call_id, content: blocks }]
  return [...blocks, ...(tool_calls ?? []).map(toolUseOf)]
}

function blockOf(part: ChatPart): Json {
  if (part.type === 'text') return part
  if (part.type !== 'image_url') throw untranslatable('content other than text and images')
  const { url } = part.image_url
  const header = /^data:([^;,]+);base64,/.exec(url)
  const source = header
    ? { type: 'base64', media_type: header[1], data: url.slice(header[0].length) }
    : { type: 'url', url }
  return { type: 'image', source }
}

export function toolUseOf({ id, function: call }: ToolCall): Block {
  return { type: 'tool_use', id, name: call.name, input: JSON.parse(call.arguments || '{}') as unknown }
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

function usageOf({ input, output }: Tokens): Json {
  return { prompt_tokens: input, completion_tokens: output, total_tokens: input + output }
}

export function response(body: unknown, tokens: Tokens): Json {
  const { id, model, content, stop_reason } = body as MessagesResponse
  const choice = {
    index: 0,
    message: assistantMessageOf(content),
    finish_reason: finishReasons[stop_reason] ?? 'stop',
  }
  return {
    id,
    object: 'chat.completion',
    created: Math.floor(Date.now() / 1_000),
    model,
    choices: [choice],
    usage: usageOf(tokens),
  }
}

export function stream(includesUsage: boolean): StreamEncoder {
  const head = { id: '', model: '', object: 'chat.completion.chunk', created: Math.floor(Date.now() / 1_000) }
  const chunk = (delta: Json, finish_reason: string | null = null) =>
    frame({ ...head, choices: [{ index: 0, delta, finish_reason }] })
  let index = -1
  let lacksArguments = false
  const argumentsChunk = (text: string) => {
    lacksArguments = false
    return chunk({ tool_calls: [{ index, function: { arguments: text } }] })
  }
  return {
    event({ type, message, content_block: block, delta }) {
      if (message) {
        head.id = message.id
        head.model = message.model
        return chunk({ role: 'assistant', content: '' })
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
      return delta?.stop_reason ? chunk({}, finishReasons[delta.stop_reason] ?? 'stop') : ''
    },
    end: (tokens) =>
      (includesUsage ? frame({ ...head, choices: [], usage: usageOf(tokens) }) : '') + doneFrame,
  }
}
