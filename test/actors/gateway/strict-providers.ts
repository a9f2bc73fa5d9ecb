// Loopback providers that refuse what the hosted APIs refuse, and answer with a scripted turn.
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'

const list = (content) => (typeof content === 'string' ? [{ type: 'text', text: content }] : (content ?? []))
const pieces = (text) => text.match(/.{1,5}/gs) ?? []
const frame = (event) => `${event.type ? `event: ${event.type}\n` : ''}data: ${JSON.stringify(event)}\n\n`
export const modelOutputTokens = 8_192

const isThinking = ({ type }) => type === 'thinking'
const withoutCaching = ({ cache_control: _, ...block }) => block
const visible = (content) =>
  list(content)
    .map(withoutCaching)
    .filter((block) => !isThinking(block))
const digest = (value) => createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16)

/** A signature binds its block to the prompt, the tools, the earlier messages and the previous thinking block. */
function signatureOf({ system, tools = [], messages }, index, position, previous) {
  const earlier = messages.slice(0, index).map(({ role, content }) => [role, visible(content)])
  const prefix = digest([visible(system), tools.map(withoutCaching), earlier])
  return `signed:${position}:${prefix}:${previous ? digest(previous) : ''}`
}

function thinkingProblem(body) {
  const last = body.messages.findLastIndex(({ role }) => role === 'assistant')
  let previous
  for (const [index, { content }] of body.messages.entries())
    for (const [position, block] of list(content).entries()) {
      if (!isThinking(block)) continue
      const place = `messages.${index}.content.${position}`
      if (Object.keys(block).length > 3) return `${place}: Extra inputs are not permitted`
      const [, origin, prefix, link] = block.signature.split(':')
      if (index === last && Number(origin) !== position)
        return `${place}: \`thinking\` or \`redacted_thinking\` blocks in the latest assistant message cannot be modified.`
      const [, , expectedPrefix, expectedLink] = signatureOf(body, index, position, previous).split(':')
      // Thinking may be left out from the start, but not between other blocks.
      if (prefix !== expectedPrefix || (previous && link !== expectedLink))
        return `${place}: Invalid \`signature\` in \`thinking\` block. The block is bound to a different conversation.`
      previous = block.signature
    }
}

const schemaKeywords =
  /^(type|enum|const|anyOf|allOf|\$ref|\$defs|definitions|description|title|default|properties|required|additionalProperties|format|pattern|items|minItems)$/

function schemaProblem(schema) {
  const keyword = Object.keys(schema).find((name) => !schemaKeywords.test(name))
  if (keyword || schema.minItems > 1) return `'${keyword ?? 'minItems'}' is not supported`
  if (!['type', 'enum', 'const', 'anyOf', 'allOf', '$ref'].some((name) => name in schema)) return 'no type'
  if (schema.type === 'object' && schema.additionalProperties !== false)
    return "'additionalProperties' must be false"
  const { properties, $defs, definitions, anyOf, allOf, items } = schema
  return [properties, $defs, definitions, anyOf, allOf, items && [items]]
    .flatMap((inner) => Object.values(inner ?? {}))
    .map(schemaProblem)
    .find(Boolean)
}

/** Models whose name starts with `claude-` take no sampling options, like the current ones. */
function messagesProblem(body, refusals) {
  const { model, messages, tools = [], temperature, top_p, max_tokens, output_config } = body
  const option = ['temperature', 'top_p'].find((name) => (body[name] ?? 1) !== 1)
  if (option && model.startsWith('claude-')) return `\`${option}\` is deprecated for this model.`
  const schemas = [output_config?.format?.schema, ...tools.map((tool) => tool.strict && tool.input_schema)]
  const problem = schemas.filter(Boolean).map(schemaProblem).find(Boolean)
  if (problem) return `Invalid schema: ${problem}`
  if (!max_tokens) return 'max_tokens: Field required'
  if (max_tokens > modelOutputTokens)
    return `max_tokens: ${max_tokens} > ${modelOutputTokens}, which is the maximum allowed number of output tokens`
  if (temperature !== undefined && top_p !== undefined)
    return 'temperature and top_p cannot both be specified'
  if (
    tools.some(
      (tool) =>
        Object.values(tool).includes(null) ||
        (tool.type !== 'web_search_20250305' && tool.input_schema.type !== 'object'),
    )
  )
    return 'tools: invalid'
  const ids = new Set()
  for (const [index, { role, content, ...extra }] of messages.entries()) {
    if (role !== 'user' && role !== 'assistant') return `Unexpected role "${role}"`
    if (Object.keys(extra).length > 0) return `messages.${index}: Extra inputs are not permitted`
    if (list(content).length === 0) return 'content must not be empty'
    for (const block of list(content).flatMap((outer) => [outer, ...list(outer.content)])) {
      if (block.type === 'text' && block.text.trim() === '') return 'text must contain non-whitespace text'
      if (block.type === 'redacted_thinking') return 'Invalid data in redacted_thinking block'
      if (block.type !== 'tool_use') continue
      if (!/^[\w-]+$/.test(block.id) || ids.has(block.id))
        return 'tool_use.id must be unique and match its pattern'
      ids.add(block.id)
      if (!list(messages[index + 1]?.content).some((next) => next.tool_use_id === block.id))
        return 'tool_use has no tool_result'
      // Stricter than the API, to notice thinking that is lost without a reason.
      const mayLackThinking = refusals.some((refusal) => refusal.includes('`thinking`'))
      if (block.id.startsWith('toolu_') && !isThinking(content[0]) && !mayLackThinking)
        return 'Expected a thinking block'
    }
  }
  return thinkingProblem(body)
}

function chatProblem({ messages, tools, tool_choice, max_tokens }) {
  if (max_tokens > modelOutputTokens)
    return `max_tokens is too large: ${max_tokens}. This model supports at most ${modelOutputTokens} completion tokens`
  if (tools?.length === 0 || (tool_choice && !tools)) return 'tool_choice needs tools'
  for (const [index, { tool_calls = [], thinking_blocks }] of messages.entries()) {
    if (thinking_blocks) return 'Unknown field: thinking_blocks'
    for (const [offset, call] of tool_calls.entries()) {
      if (messages[index + 1 + offset]?.tool_call_id !== call.id)
        return 'tool_calls must be followed by their results'
      try {
        JSON.parse(call.function.arguments)
      } catch {
        return 'The arguments of a tool call must be JSON'
      }
      if (call.id.startsWith('functions.') && call.extra_content?.signature !== 'signed')
        return 'Function call is missing a thought_signature'
    }
  }
}

function responsesProblem({ input, messages, max_tokens, tools }) {
  if (messages ?? max_tokens ?? tools?.some((tool) => tool.function)) return 'Unknown parameter'
  if (JSON.stringify(input).match(/"id":"\w+_tg|troupe1:/)) return 'Item not found'
}

function chatReply({
  name,
  text,
  calls,
  isCut,
  reason,
  extra,
  audio,
  usage = { prompt_tokens: 10, completion_tokens: 5 },
}) {
  const tool_calls = calls.map((json, index) => ({
    id: `functions.send:${index}`,
    type: 'function',
    function: { name, arguments: json },
    extra_content: { signature: 'signed' },
  }))
  const finish_reason = reason ?? (isCut ? 'length' : calls.length > 0 ? 'tool_calls' : 'stop')
  const deltas = [
    { role: 'assistant' },
    ...pieces(text).map((content) => ({ content })),
    ...(audio ? [{ audio }] : []),
    ...tool_calls.flatMap((call, index) => [
      { tool_calls: [{ ...call, index, function: { name, arguments: '' } }] },
      ...pieces(calls[index]).map((part) => ({ tool_calls: [{ index, function: { arguments: part } }] })),
    ]),
  ]
  const head = { id: 'c', model: 'm', created: 1, ...extra }
  const message = {
    role: 'assistant',
    content: text === '' ? null : text,
    audio,
    ...(calls.length > 0 && { tool_calls }),
  }
  const chunks = [
    ...deltas.map((delta) => ({ choices: [{ index: 0, delta }] })),
    { choices: [{ index: 0, delta: {}, finish_reason }] },
    { choices: [], usage },
  ]
  return {
    body: JSON.stringify({ ...head, usage, choices: [{ index: 0, message, finish_reason }] }),
    frames: [...chunks.map((chunk) => frame({ ...head, ...chunk })), 'data: [DONE]\n\n'],
  }
}

function messagesReply(
  {
    name,
    text,
    calls,
    isCut,
    reason,
    blocks: given,
    parts = [],
    extra,
    usage = { input_tokens: 10, output_tokens: 5 },
  },
  request,
) {
  const unsigned = given ?? [
    ...(calls.length > 0 ? [{ type: 'thinking', thinking: 'Hm.' }] : []),
    ...(text ? [{ type: 'text', text }] : []),
    ...calls.map((json, index) => ({ type: 'tool_use', id: `toolu_${index}`, name, input: json })),
    ...parts,
  ]
  let previous = request.messages.flatMap(({ content }) => list(content)).findLast(isThinking)?.signature
  const content = unsigned.map((block, position) => {
    if (!isThinking(block)) return block
    previous = signatureOf(request, Infinity, position, previous)
    return { ...block, signature: previous }
  })
  const hasCalls = content.some(({ type }) => type === 'tool_use')
  const stop_reason = reason ?? (isCut ? 'max_tokens' : hasCalls ? 'tool_use' : 'end_turn')
  const head = { id: 'm', type: 'message', role: 'assistant', model: 'm', usage, ...extra }
  const blocks = content.flatMap((block, index) => {
    const [start, ...deltas] = {
      text: () => [{ text: '' }, ...pieces(block.text).map((part) => ({ type: 'text_delta', text: part }))],
      bash_code_execution_tool_result: () => [{}],
      thinking: () => [
        { thinking: '', signature: '' },
        { type: 'thinking_delta', thinking: block.thinking },
        { type: 'signature_delta', signature: block.signature },
      ],
      tool_use: () => [
        { input: {} },
        ...pieces(block.input).map((partial_json) => ({ type: 'input_json_delta', partial_json })),
      ],
    }[block.type]()
    return [
      { type: 'content_block_start', index, content_block: { ...block, ...start } },
      ...deltas.map((delta) => ({ type: 'content_block_delta', index, delta })),
      { type: 'content_block_stop', index },
    ]
  })
  const events = [
    { type: 'message_start', message: { ...head, container: undefined, content: [] } },
    ...blocks,
    {
      type: 'message_delta',
      delta: { stop_reason, container: head.container },
      usage: { output_tokens: usage.output_tokens },
    },
    { type: 'message_stop' },
  ]
  const body = JSON.stringify({ ...head, content, stop_reason })
  return {
    body: body.replaceAll(/"input":("(?:[^"\\]|\\.)*")/g, (_, json) => `"input":${JSON.parse(json)}`),
    frames: events.map(frame),
  }
}

function responsesReply({ name, text, calls, parts = [], usage = { input_tokens: 10, output_tokens: 5 } }) {
  const part = { type: 'output_text', text, annotations: [] }
  const output = [
    ...(text
      ? [{ id: 'msg_1', status: 'completed', type: 'message', role: 'assistant', content: [part] }]
      : []),
    ...calls.map((json, index) => ({
      id: `fc_${index}`,
      type: 'function_call',
      status: 'completed',
      call_id: `call_${index}`,
      name,
      arguments: json,
    })),
    ...parts,
  ]
  const response = {
    id: `resp_${crypto.randomUUID()}`,
    object: 'response',
    model: 'm',
    created_at: 1,
    status: 'completed',
    output,
    usage,
  }
  const items = output.flatMap((item, output_index) => {
    const at = { output_index, item_id: item.id, content_index: 0 }
    const events =
      item.type === 'message'
        ? [
            { type: 'response.output_item.added', ...at, item: { ...item, content: [] } },
            { type: 'response.content_part.added', ...at, part: { ...part, text: '' } },
            ...pieces(text).map((delta) => ({ type: 'response.output_text.delta', ...at, delta })),
          ]
        : [
            { type: 'response.output_item.added', ...at, item: { ...item, arguments: '' } },
            ...pieces(item.arguments ?? '').map((delta) => ({
              type: 'response.function_call_arguments.delta',
              ...at,
              delta,
            })),
          ]
    return [...events, { type: 'response.output_item.done', ...at, item }]
  })
  const events = [
    { type: 'response.created', response: { ...response, status: 'in_progress', output: [], usage: null } },
    ...items,
    { type: 'response.completed', response },
  ]
  return {
    body: JSON.stringify(response),
    frames: events.map((event, sequence_number) => frame({ ...event, sequence_number })),
  }
}

const apis = {
  '/v1/chat/completions': [chatProblem, chatReply],
  '/v1/messages': [messagesProblem, messagesReply],
  '/v1/responses': [responsesProblem, responsesReply],
  '/v1/responses/compact': [(body) => 'max_output_tokens' in body && 'Unknown parameter', responsesReply],
}

/**
 * `script(body, text, response)` returns `{ text, calls, name, isCut, usage, hold }`, or nothing if it responds itself.
 * Chat also takes `{ reason, extra, audio }`, Messages `{ reason, blocks, parts, extra }` and Responses `{ parts }`.
 * The frame that contains `hold.at` waits for the promise `hold.until`.
 */
export async function startStrictProvider(script) {
  const refusals = []
  const server = createServer(async (request, response) => {
    const text = (await Array.fromAsync(request.setEncoding('utf8'))).join('')
    const body = JSON.parse(text)
    response.setHeader('request-id', 'req_1').setHeader('x-ratelimit-remaining-tokens', '7')
    if (/(count|input)_tokens$/.test(request.url)) return void response.end('{"input_tokens":12}')
    const [problemOf, replyOf] = apis[request.url]
    const message = problemOf(body, refusals)
    if (message) refusals.push(message)
    if (message)
      return void response
        .writeHead(400)
        .end(JSON.stringify({ error: { type: 'invalid_request_error', message } }))
    const turn = await script(body, text, response)
    if (turn === undefined) return
    const reply = replyOf({ name: 'send', text: '', calls: [], ...turn }, body)
    for (const part of body.stream ? reply.frames : [reply.body]) {
      if (turn.hold && part.includes(turn.hold.at)) await turn.hold.until
      response.write(part)
    }
    response.end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${server.address().port}/v1`,
    refusals,
    close: () => new Promise((resolve) => server.close(resolve).closeAllConnections()),
  }
}
