// Writes a reply's blocks as the events of each provider API. A block is `{ type, pieces, name, cites }`, where the type
// is `text`, `reasoning` or `call`. Reasoning without pieces has only its encrypted state.
const source = { url: 'https://example.com/', title: 'A' }
const citation = { ...source, start_index: 0, end_index: 1 }
const usage = { input_tokens: 10, output_tokens: 5 }
const hasCalls = (blocks) => blocks.some(({ type }) => type === 'call')
const chunk = (delta, finish_reason) => ({ choices: [{ index: 0, delta, finish_reason }] })

function* chat(blocks) {
  let index = -1
  for (const { type, pieces, name, cites } of blocks) {
    if (type === 'call') {
      const call = { index: ++index, id: crypto.randomUUID(), type: 'function' }
      yield chunk({ tool_calls: [{ ...call, function: { name, arguments: '' } }] })
      for (const piece of pieces) yield chunk({ tool_calls: [{ index, function: { arguments: piece } }] })
    }
    if (type === 'text') for (const content of pieces) yield chunk({ content })
    if (cites) yield chunk({ annotations: [{ type: 'url_citation', url_citation: citation }] })
  }
  yield chunk({}, hasCalls(blocks) ? 'tool_calls' : 'stop')
}

function* messages(blocks) {
  yield { type: 'message_start', message: { id: 'm', role: 'assistant', model: 'm', content: [], usage } }
  for (const [index, { type, pieces, name, cites }] of blocks.entries()) {
    const [content_block, kind, field] = {
      text: [{ type: 'text', text: '' }, 'text_delta', 'text'],
      reasoning: [
        pieces.length > 0 ? { type: 'thinking', thinking: '' } : { type: 'redacted_thinking', data: 'state' },
        'thinking_delta',
        'thinking',
      ],
      call: [
        { type: 'tool_use', id: crypto.randomUUID(), name, input: {}, caller: { type: 'direct' } },
        'input_json_delta',
        'partial_json',
      ],
    }[type]
    const change = (delta) => ({ type: 'content_block_delta', index, delta })
    yield { type: 'content_block_start', index, content_block }
    const cited = { type: 'web_search_result_location', ...source, cited_text: 'x', encrypted_index: 'e' }
    if (cites) yield change({ type: 'citations_delta', citation: cited })
    for (const piece of pieces) yield change({ type: kind, [field]: piece })
    if (content_block.type === 'thinking') yield change({ type: 'signature_delta', signature: `s${index}` })
    yield { type: 'content_block_stop', index }
  }
  yield { type: 'message_delta', delta: { stop_reason: hasCalls(blocks) ? 'tool_use' : 'end_turn' }, usage }
  yield { type: 'message_stop' }
}

function* responses(blocks) {
  const response = { id: crypto.randomUUID(), created_at: 1, model: 'm', output: [] }
  yield { type: 'response.created', response }
  for (const [output_index, { type, pieces, name, cites }] of blocks.entries()) {
    const [id, text] = [`${type}_${output_index}_${hasCalls(blocks)}`, pieces.join('')]
    const annotations = cites ? [{ type: 'url_citation', ...citation }] : []
    const [kind, item, content] = {
      text: [
        'output_text',
        { type: 'message', role: 'assistant', phase: hasCalls(blocks) ? 'commentary' : 'final_answer' },
        { content: [{ type: 'output_text', text, annotations }] },
      ],
      reasoning: [
        'reasoning_summary_text',
        { type: 'reasoning' },
        {
          summary: pieces.map((piece) => ({ type: 'summary_text', text: piece })),
          encrypted_content: `state of ${id}`,
        },
      ],
      call: [
        'function_call_arguments',
        { type: 'function_call', call_id: crypto.randomUUID(), name, arguments: '' },
        { arguments: text },
      ],
    }[type]
    const place = { item_id: id, output_index, content_index: 0 }
    yield { type: 'response.output_item.added', output_index, item: { id, ...item } }
    for (const [summary_index, delta] of pieces.entries()) {
      const at = { ...place, summary_index }
      if (type === 'reasoning') yield { type: 'response.reasoning_summary_part.added', ...at }
      yield { type: `response.${kind}.delta`, ...at, delta }
      if (type === 'reasoning') yield { type: 'response.reasoning_summary_part.done', ...at }
    }
    for (const annotation of annotations)
      yield { type: 'response.output_text.annotation.added', ...place, annotation }
    response.output.push({ id, ...item, ...content, status: 'completed' })
    yield { type: 'response.output_item.done', output_index, item: response.output.at(-1) }
  }
  yield { type: 'response.completed', response: { ...response, status: 'completed', usage } }
}

/** `before` gets the JSON of each event, and can delay it. */
export async function streamBlocks(api, response, blocks, before) {
  response.writeHead(200, { 'content-type': 'text/event-stream' })
  for (const event of { chat, messages, responses }[api](blocks)) {
    const json = JSON.stringify(event)
    await before?.(json)
    response.write(`${event.type ? `event: ${event.type}\n` : ''}data: ${json}\n\n`)
  }
  response.end(api === 'chat' ? 'data: [DONE]\n\n' : '')
}
