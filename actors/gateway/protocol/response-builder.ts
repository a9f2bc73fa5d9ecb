// Builds a response of the Responses API, and its events, from a chat completion.
import { secretHex } from '../system-sources.ts'
import { ChatCollector } from './chat-collector.ts'
import { badResponse } from './errors.ts'
import { packState } from './reasoning.ts'
import type { ChatResponse, Json, RequestBody, StreamEncoder, StreamEvent, Tokens } from './types.ts'

const incompleteReasons: Record<string, string> = {
  length: 'max_output_tokens',
  content_filter: 'content_filter',
}
const echoedDefaults = {
  instructions: null,
  max_output_tokens: null,
  metadata: {},
  parallel_tool_calls: true,
  reasoning: { effort: null, summary: null },
  store: true,
  temperature: 1,
  text: { format: { type: 'text' } },
  tool_choice: 'auto',
  tools: [],
  top_p: 1,
  truncation: 'disabled',
}

const partOf = (field: 'text' | 'refusal', text: string): Json =>
  field === 'text'
    ? { type: 'output_text', text, annotations: [], logprobs: [] }
    : { type: 'refusal', refusal: text }

function usageOf({ input, output, cacheRead = 0, reasoning = 0 }: Tokens): Json {
  return {
    input_tokens: input,
    input_tokens_details: { cached_tokens: cacheRead },
    output_tokens: output,
    output_tokens_details: { reasoning_tokens: reasoning },
    total_tokens: input + output,
  }
}

export function response(body: unknown, tokens: Tokens, request: RequestBody, atMs: number): Json {
  const { model, choices } = body as ChatResponse
  const [choice] = choices
  if (!choice?.message) throw badResponse('it has no message')
  const { message, finish_reason } = choice
  const encoder = stream(request, atMs)
  const delta = {
    ...message,
    tool_calls: Array.from(message.tool_calls ?? [], (call, index) => ({ ...call, index })),
  }
  encoder.event({ model, choices: [{ delta, finish_reason }] } as StreamEvent)
  return encoder.end(tokens).at(-1)?.response ?? {}
}

/** Text is streamed. Chunks of parallel tool calls can interleave, so the calls are sent whole after the text. */
export function stream(request: RequestBody, atMs: number): StreamEncoder {
  const key = `tg${secretHex(16)}`
  const head: Json = {
    id: `resp_${key}`,
    object: 'response',
    created_at: Math.floor(atMs / 1_000),
    error: null,
    incomplete_details: null,
    previous_response_id: null,
    ...Object.fromEntries(
      Object.entries(echoedDefaults).map(([name, value]) => [name, request[name] ?? value]),
    ),
  }
  const collector = new ChatCollector()
  const events: StreamEvent[] = []
  const output: Json[] = []
  const parts: { field: 'text' | 'refusal'; text: string }[] = []
  let sequence = 0
  const emit = (type: string, fields: Json) =>
    events.push({ type: `response.${type}`, sequence_number: sequence++, ...fields })
  const idOf = (kind: string) => `${kind}_${key}_${output.length}`
  const messageItem = (status: string, content: Json[]) => ({
    id: idOf('msg'),
    type: 'message',
    role: 'assistant',
    status,
    content,
  })
  const place = () => ({ item_id: idOf('msg'), output_index: 0, content_index: parts.length - 1 })
  const closePart = () => {
    const part = parts.at(-1)
    if (part === undefined) return
    emit(part.field === 'text' ? 'output_text.done' : 'refusal.done', {
      ...place(),
      [part.field]: part.text,
      logprobs: [],
    })
    emit('content_part.done', { ...place(), part: partOf(part.field, part.text) })
  }
  const append = (field: 'text' | 'refusal', delta: string) => {
    let part = parts.at(-1)
    if (part === undefined)
      emit('output_item.added', { output_index: 0, item: messageItem('in_progress', []) })
    if (part?.field !== field) {
      closePart()
      parts.push((part = { field, text: '' }))
      emit('content_part.added', { ...place(), part: partOf(field, '') })
    }
    part.text += delta
    if (delta)
      emit(field === 'text' ? 'output_text.delta' : 'refusal.delta', { ...place(), delta, logprobs: [] })
  }
  const finishItem = (item: Json) => emit('output_item.done', { output_index: output.push(item) - 1, item })
  return {
    event(event) {
      const choice = event.choices?.[0]
      if (choice === undefined) return []
      if (sequence === 0) {
        head['model'] = event.model ?? request.model
        for (const type of ['created', 'in_progress'])
          emit(type, { response: { ...head, status: 'in_progress', output: [], usage: null } })
      }
      collector.add(event)
      if (choice.delta?.content) append('text', choice.delta.content)
      if (choice.delta?.refusal) append('refusal', choice.delta.refusal)
      return events.splice(0)
    },
    end(tokens) {
      const { message, finishReason } = collector
      const reason = incompleteReasons[finishReason]
      const status = reason ? 'incomplete' : 'completed'
      // Clients run every call that they get, so calls that may have been cut off are left out.
      const calls = reason ? [] : (message.tool_calls ?? [])
      if (parts.length + calls.length === 0) append('text', '')
      closePart()
      if (parts.length > 0)
        finishItem(
          messageItem(
            status,
            parts.map(({ field, text }) => partOf(field, text)),
          ),
        )
      const state = calls.length > 0 && packState(message)
      if (state) {
        const item = { id: idOf('rs'), type: 'reasoning', summary: [], encrypted_content: state }
        emit('output_item.added', { output_index: output.length, item })
        finishItem(item)
      }
      for (const {
        id: call_id,
        function: { name, arguments: given },
      } of calls) {
        const json = given || '{}'
        const item = { id: idOf('fc'), type: 'function_call', call_id, name, arguments: json, status }
        const at = { item_id: item.id, output_index: output.length }
        emit('output_item.added', {
          output_index: output.length,
          item: { ...item, arguments: '', status: 'in_progress' },
        })
        emit('function_call_arguments.delta', { ...at, delta: json })
        emit('function_call_arguments.done', { ...at, name, arguments: json })
        finishItem(item)
      }
      const incomplete_details = reason ? { reason } : null
      emit(status, { response: { ...head, status, incomplete_details, output, usage: usageOf(tokens) } })
      return events.splice(0)
    },
  }
}
