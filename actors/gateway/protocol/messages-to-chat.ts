// Serves an Anthropic client from an OpenAI-compatible provider.
import { ChatCollector } from './chat-collector.ts'
import { assistantMessageOf, toolUseOf } from './chat-to-messages.ts'
import { badResponse, untranslatable } from './errors.ts'
import { isPackedState, packState, unpackState } from './reasoning.ts'
import type {
  Block,
  ChatMessage,
  ChatPart,
  ChatResponse,
  Json,
  MessagesRequest,
  RequestBody,
  StreamEncoder,
  StreamEvent,
  Tokens,
} from './types.ts'

function stopReason(finishReason: string, { refusal }: ChatMessage, hasCalls: boolean): string {
  if (finishReason === 'length') return 'max_tokens'
  if (finishReason === 'content_filter' || refusal) return 'refusal'
  return hasCalls ? 'tool_use' : 'end_turn'
}

export function request(input: RequestBody): Json {
  const body = input as MessagesRequest
  for (const field of ['mcp_servers', 'container'])
    if ([body[field] ?? []].flat().length > 0) throw untranslatable(field)
  // The request must not leave the region that it names.
  if ((body['inference_geo'] ?? 'global') !== 'global') throw untranslatable('inference_geo')
  const messages: ChatMessage[] = body.system ? [{ role: 'system', content: textOf(body.system) }] : []
  for (const { role, content } of body.messages) {
    if (typeof content === 'string') messages.push({ role, content })
    else if (role === 'assistant') messages.push(earlierAnswerOf(content))
    else messages.push(...userMessagesOf(content))
  }
  const tools = body.tools?.length ? body.tools : undefined
  const schema = body.output_config?.format?.schema
  return {
    messages,
    stream: body.stream,
    temperature: body['temperature'],
    top_p: body['top_p'],
    stop: body['stop_sequences'],
    tools: tools?.map(({ name, description, input_schema, strict }) => {
      if (input_schema === undefined) throw untranslatable('a server tool')
      return { type: 'function', function: { name, description, strict, parameters: input_schema } }
    }),
    tool_choice: tools && body.tool_choice && toolChoice(body.tool_choice),
    parallel_tool_calls: tools && body.tool_choice?.disable_parallel_tool_use ? false : undefined,
    response_format: schema && { type: 'json_schema', json_schema: { name: 'output', schema } },
  }
}

function earlierAnswerOf(blocks: Block[]): ChatMessage {
  const message = assistantMessageOf(blocks)
  for (const block of blocks)
    if (block.type === 'redacted_thinking' && isPackedState(block.data)) unpackState(message, block.data)
  return message
}

function toolChoice({ type, name }: { type: string; name?: string }): unknown {
  if (type === 'tool') return { type: 'function', function: { name } }
  return type === 'any' ? 'required' : type
}

function textOf(content: string | Block[] = ''): string {
  if (typeof content === 'string') return content
  return content.flatMap((block) => (block.type === 'text' ? block.text : [])).join('\n')
}

/** A tool message holds only text, so a tool's images go into the user message after it. */
function userMessagesOf(blocks: Block[]): ChatMessage[] {
  const messages: ChatMessage[] = []
  const others: Block[] = []
  for (const block of blocks) {
    if (block.type === 'tool_result') {
      const content = (block.is_error ? 'Error: ' : '') + textOf(block.content)
      messages.push({ role: 'tool', tool_call_id: block.tool_use_id, content })
      if (Array.isArray(block.content)) others.push(...block.content.filter(({ type }) => type !== 'text'))
    } else others.push(block)
  }
  return others.length === 0 ? messages : [...messages, { role: 'user', content: others.flatMap(partsOf) }]
}

function partsOf(block: Block): ChatPart[] {
  const context = block.type === 'document' && block.context
  return context ? [{ type: 'text', text: context }, partOf(block)] : [partOf(block)]
}

function partOf(block: Block): ChatPart {
  if (block.type === 'text') return { type: 'text', text: block.text }
  if (block.type === 'document' && block.source.data !== undefined) {
    const { type, media_type, data } = block.source
    if (type === 'text') return { type: 'text', text: block.title ? `${block.title}\n${data}` : data }
    return {
      type: 'file',
      file: { filename: block.title ?? 'document.pdf', file_data: `data:${media_type};base64,${data}` },
    }
  }
  if (block.type !== 'image') throw untranslatable('content other than text, images and inline documents')
  const { url, media_type, data } = block.source
  if (url === undefined && data === undefined) throw untranslatable('an uploaded file')
  return { type: 'image_url', image_url: { url: url ?? `data:${media_type};base64,${data}` } }
}

const emptyMessage = {
  type: 'message',
  role: 'assistant',
  content: [],
  stop_reason: null,
  stop_sequence: null,
}
const usageOf = ({ input, output, cacheRead = 0, cacheWrite = 0 }: Tokens) => ({
  input_tokens: Math.max(0, input - cacheRead - cacheWrite),
  output_tokens: output,
  cache_read_input_tokens: cacheRead,
  cache_creation_input_tokens: cacheWrite,
})

/** The tool calls with the provider's reasoning state. Arguments that were cut off at the token limit are not JSON. */
function callsOf(message: ChatMessage, finishReason: string): Block[] {
  if (finishReason === 'length') return []
  const calls = (message.tool_calls ?? []).map(toolUseOf)
  const data = packState(message)
  return data ? [{ type: 'redacted_thinking', data }, ...calls] : calls
}

export function response(body: unknown, tokens: Tokens): Json {
  const {
    id,
    model,
    choices: [choice],
  } = body as ChatResponse
  if (choice === undefined) throw badResponse('it has no choices')
  const text = ((choice.message.content as string | null | undefined) ?? '') + (choice.message.refusal ?? '')
  const calls = callsOf(choice.message, choice.finish_reason)
  const content = text ? [{ type: 'text', text }, ...calls] : calls
  return {
    ...emptyMessage,
    id,
    model,
    content,
    stop_reason: stopReason(choice.finish_reason, choice.message, calls.length > 0),
    usage: usageOf(tokens),
  }
}

/** Chunks of parallel tool calls can interleave and blocks cannot, so tool calls are sent whole after the text. */
export function stream(): StreamEncoder {
  const collector = new ChatCollector()
  let hasStarted = false
  let hasText = false
  return {
    event(event) {
      const { id, model, choices: [choice] = [] } = event
      if (choice === undefined) return []
      const events: StreamEvent[] = []
      if (!hasStarted)
        events.push({
          type: 'message_start',
          message: { ...emptyMessage, id, model, usage: usageOf({ input: 0, output: 0 }) },
        })
      hasStarted = true
      collector.add(event)
      const text = (choice.delta?.content ?? '') + (choice.delta?.refusal ?? '')
      if (!text) return events
      if (!hasText)
        events.push({ type: 'content_block_start', index: 0, content_block: { type: 'text', text: '' } })
      hasText = true
      return [...events, { type: 'content_block_delta', index: 0, delta: { type: 'text_delta', text } }]
    },
    end(tokens) {
      const events: StreamEvent[] = hasText ? [{ type: 'content_block_stop', index: 0 }] : []
      let index = events.length
      const calls = callsOf(collector.message, collector.finishReason)
      for (const block of calls) {
        const isCall = block.type === 'tool_use'
        events.push({
          type: 'content_block_start',
          index,
          content_block: isCall ? { ...block, input: {} } : block,
        })
        if (isCall)
          events.push({
            type: 'content_block_delta',
            index,
            delta: { type: 'input_json_delta', partial_json: JSON.stringify(block.input) },
          })
        events.push({ type: 'content_block_stop', index: index++ })
      }
      const delta = {
        stop_reason: stopReason(collector.finishReason, collector.message, calls.length > 0),
        stop_sequence: null,
      }
      return [...events, { type: 'message_delta', delta, usage: usageOf(tokens) }, { type: 'message_stop' }]
    },
  }
}
