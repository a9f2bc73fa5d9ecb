// Reconstructs what a client has received of a Responses stream that was stopped or broke off.
import { parseJson } from '../protocol/json.ts'
import type { Json } from '../protocol/types.ts'

interface ResponseEvent {
  readonly type?: string
  readonly response?: Json
  readonly item?: Json
  readonly item_id?: string
  readonly delta?: string
}

export function partialResponse(frames: string): Json | undefined {
  let head: Json | undefined
  const items = new Map<unknown, { item: Json; text: string; isDone: boolean }>()
  for (const [, json = ''] of frames.matchAll(/(?:^|\n)data: ?(\{[^\n]*)/g)) {
    const { type, response, item, item_id: itemId, delta = '' } = parseJson(json) as ResponseEvent
    head ??= response
    if (item) items.set(item['id'], { item, text: '', isDone: type === 'response.output_item.done' })
    const open = items.get(itemId)
    if (open && type === 'response.output_text.delta') open.text += delta
  }
  const output: Json[] = []
  // An unfinished tool call is left out, because its arguments are incomplete.
  for (const { item, text, isDone } of items.values()) {
    if (isDone || item['type'] === 'reasoning') output.push(item)
    else if (item['type'] === 'message')
      output.push({
        ...item,
        status: 'incomplete',
        content: [{ type: 'output_text', text, annotations: [] }],
      })
  }
  return head && { ...head, status: 'cancelled', output }
}
