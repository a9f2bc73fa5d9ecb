// Serves an Anthropic client from an OpenAI-compatible provider.
import { assistantMessageOf, toolUseOf } from './chat-to-messages.ts'
import { badResponse, untranslatable } from './errors.ts'
import { frame } from './events.ts'
import type {
  Block,
  ChatMessage,
  ChatPart,
  ChatResponse,
  Json,
  MessagesRequest,
  RequestBody,
  StreamEncoder,
  Tokens,
} from './types.ts'

function stopReason(finishReason: string, hasCalls: boolean): string {
  if (finishReason === 'length') return 'max_tokens'
  if (finishReason === 'content_filter') return 'refusal'
  return hasCalls ? 'tool_use' : 'end_turn'
}

export function request(input: RequestBody): Json {
  const body = input as MessagesRequest
  const messages: ChatMessage[] = body.system ? [{ role: 'system', content: textOf(body.system) }] : []
  for (const { role, content } of body.messages) {
    if (typeof content === 'string') messages.push({ role, content })
    else if (role === 'assistant') messages.push(assistantMessageOf(content))
    else messages.push(...userMessagesOf(content))
  }
  const schema = body.output_config?.format?.schema
  return {
    messages,
    stream: body.stream,
    temperature: body['temperature'],
    top_p: body['top_p'],
    stop: body['stop_sequences'],
    tools: body.tools?.map(({ name, description, input_schema, strict }) => {
      if (input_schema === undefined) throw untranslatable('a server tool')
      return { type: 'function', function: { name, description, strict, parameters: input_schema } }
    }),
    tool_choice: body.tool_choice && toolChoice(body.tool_choice),
    parallel_tool_calls: body.tool_choice?.disable_parallel_tool_use ? false : undefined,
    response_format: schema && { type: 'json_schema', json_schema: { name: 'output', schema } },
  }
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
      messages.push({ role: 'tool', tool_call_id: block.tool_use_id, content: textOf(block.content) })
      if (Array.isArray(block.content)) others.push(...block.content.filter(({ type }) => type !== 'text'))
    } else others.push(block)
  }
  return others.length === 0 ? messages : [...messages, { role: 'user', content: others.map(partOf) }]
}

function partOf(block: Block): ChatPart {
  if (block.type === 'text') return { type: 'text', text: block.text }
  if (block.type !== 'image') throw untranslatable('content other than text and images')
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
const usageOf = ({ input, output }: Tokens) => ({ input_tokens: input, output_tokens: output })

export function response(body: unknown, tokens: Tokens): Json {
  const {
    id,
    model,
    choices: [choice],
  } = body as ChatResponse
  if (choice === undefined) throw badResponse('it has no choices')
  const text = choice.message.content ?? choice.message.refusal
  // Arguments that were cut off at the token limit are not JSON.
  const calls = choice.finish_reason === 'length' ? [] : (choice.message.tool_calls ?? []).map(toolUseOf)
  const content = text ? [{ type: 'text', text }, ...calls] : calls
  return {
    ...emptyMessage,
    id,
    model,
    content,
    stop_reason: stopReason(choice.finish_reason, calls.length > 0),
    usage: usageOf(tokens),
  }
}

/** Chunks of parallel tool calls can interleave and blocks cannot, so tool calls are sent whole after the text. */
export function stream(): StreamEncoder {
  const calls: { index: number; id: string; name: string; json: string }[] = []
  let hasStarted = false
  let hasText = false
  let finishReason = ''
  return {
    event({ id, model, choices }) {
      const choice = choices?.[0]
      if (choice === undefined) return ''
      let text = hasStarted
        ? ''
        : frame({
            type: 'message_start',
            message: { ...emptyMessage, id, model, usage: usageOf({ input: 0, output: 0 }) },
          })
      hasStarted = true
      finishReason = choice.finish_reason ?? finishReason
      for (const part of choice.delta?.tool_calls ?? []) {
        const { name, arguments: json } = part.function ?? {}
        const call = calls.findLast(({ index }) => index === part.index)
        // Some compatible servers give every call the same index, and only the id tells them apart.
        if (call && !(name && part.id && part.id !== call.id)) call.json += json ?? ''
        else
          calls.push({
            index: part.index,
            id: part.id ?? `call_${calls.length}`,
            name: name ?? '',
            json: json ?? '',
          })
      }
      if (!choice.delta?.content) return text
      if (!hasText)
        text += frame({ type: 'content_block_start', index: 0, content_block: { type: 'text', text: '' } })
      hasText = true
      return (
        text +
        frame({
          type: 'content_block_delta',
          index: 0,
          delta: { type: 'text_delta', text: choice.delta.content },
        })
      )
    },
    end(tokens) {
      const events: Json[] = hasText ? [{ type: 'content_block_stop', index: 0 }] : []
      let index = events.length
      for (const { id, name, json } of calls) {
        events.push(
          { type: 'content_block_start', index, content_block: { type: 'tool_use', id, name, input: {} } },
          { type: 'content_block_delta', index, delta: { type: 'input_json_delta', partial_json: json } },
          { type: 'content_block_stop', index: index++ },
        )
      }
      const delta = { stop_reason: stopReason(finishReason, calls.length > 0), stop_sequence: null }
      events.push({ type: 'message_delta', delta, usage: usageOf(tokens) }, { type: 'message_stop' })
      return events.map(frame).join('')
    },
  }
}
