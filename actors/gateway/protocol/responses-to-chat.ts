// Translates a request of the Responses API to Chat Completions.
import { untranslatable } from './errors.ts'
import { isPackedState, unpackState } from './reasoning.ts'
import type {
  ChatMessage,
  ChatPart,
  Json,
  RequestBody,
  ResponseItem,
  ResponsePart,
  ResponsesRequest,
} from './types.ts'

export { response, stream } from './response-builder.ts'

export function itemsOf({ input = [] }: RequestBody): ResponseItem[] {
  return typeof input === 'string' ? [{ role: 'user', content: input }] : (input as ResponseItem[])
}

export function request(input: RequestBody): Json {
  const body = input as ResponsesRequest
  for (const field of ['previous_response_id', 'conversation', 'prompt', 'top_logprobs'])
    if (body[field]) throw untranslatable(field)
  const { tool_choice: choice, text } = body
  const { type = 'text', ...json_schema } = text?.format ?? {}
  const tools = body.tools?.map(({ type: kind, name, description, parameters, strict }) => {
    if (kind !== 'function') throw untranslatable(`a tool of the type ${kind}`)
    const optional = { description: description ?? undefined, parameters: parameters ?? undefined }
    return { type: kind, function: { name, ...optional, strict: strict ?? undefined } }
  })
  if (choice && typeof choice === 'object' && choice.type !== 'function')
    throw untranslatable('this tool_choice')
  const system: ChatMessage[] = body.instructions ? [{ role: 'system', content: body.instructions }] : []
  return {
    messages: [...system, ...messagesOf(itemsOf(body))],
    stream: body.stream ?? undefined,
    temperature: body['temperature'] ?? undefined,
    top_p: body['top_p'] ?? undefined,
    reasoning_effort: body.reasoning?.effort ?? undefined,
    service_tier: body['service_tier'] ?? undefined,
    verbosity: text?.verbosity ?? undefined,
    response_format: type === 'text' ? undefined : { type, ...(type === 'json_schema' && { json_schema }) },
    ...(tools?.length && {
      tools,
      tool_choice:
        choice && typeof choice === 'object'
          ? { type: 'function', function: { name: choice.name } }
          : (choice ?? undefined),
      parallel_tool_calls: body['parallel_tool_calls'] ?? undefined,
    }),
  }
}

function messagesOf(items: ResponseItem[]): ChatMessage[] {
  const messages: ChatMessage[] = []
  const states = new Map<ChatMessage, string>()
  // A tool message holds only text, so a tool's images and files follow the last result of the turn.
  const attachments: ChatPart[] = []
  const assistant = (): ChatMessage => {
    const last = messages.at(-1)
    if (last?.role === 'assistant') return last
    const message: ChatMessage = { role: 'assistant', content: null }
    messages.push(message)
    return message
  }
  for (const [index, item] of items.entries()) {
    const { type = item.role ? 'message' : 'item_reference', role = 'user', call_id: id = '' } = item
    if (type === 'reasoning') {
      if (isPackedState(item.encrypted_content)) states.set(assistant(), item.encrypted_content)
    } else if (type === 'function_call') {
      const calls = (assistant().tool_calls ??= [])
      calls.push({
        id,
        type: 'function',
        function: { name: item.name ?? '', arguments: item.arguments ?? '' },
      })
    } else if (type === 'function_call_output') {
      const parts = partsOf(item.output)
      messages.push({ role: 'tool', tool_call_id: id, content: textOf(parts) })
      attachments.push(...parts.filter((part) => part.type !== 'text'))
      if (attachments.length > 0 && items[index + 1]?.type !== type)
        messages.push({ role: 'user', content: attachments.splice(0) })
    } else if (type !== 'message') throw untranslatable(`an input item of the type ${type}`)
    else if (role === 'assistant') {
      const message = assistant()
      message.content = [message.content as string | null, textOf(partsOf(item.content))]
        .filter(Boolean)
        .join('\n')
    } else {
      const content = typeof item.content === 'string' ? item.content : partsOf(item.content)
      // Many compatible servers do not know the developer role.
      messages.push({ role: role === 'developer' ? 'system' : role, content })
    }
  }
  for (const [message, state] of states) unpackState(message, state)
  return messages
}

const textOf = (parts: ChatPart[]) =>
  parts.flatMap((part) => (part.type === 'text' ? part.text : [])).join('\n')

function partsOf(content: string | ResponsePart[] = []): ChatPart[] {
  if (typeof content === 'string') return [{ type: 'text', text: content }]
  return content.map(({ type, text, refusal, image_url: url, detail, filename, file_data }): ChatPart => {
    if (['input_text', 'output_text', 'refusal'].includes(type))
      return { type: 'text', text: text ?? refusal ?? '' }
    if (type === 'input_image' && url)
      return { type: 'image_url', image_url: { url, ...(detail && { detail }) } }
    if (type === 'input_file' && file_data)
      return { type: 'file', file: { filename: filename ?? 'file', file_data } }
    throw untranslatable(`content of the type ${type} without inline data`)
  })
}
