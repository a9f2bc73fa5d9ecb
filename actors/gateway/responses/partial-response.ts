// Reconstructs what a client has received of a Responses stream that was stopped or broke off.
import { parseJson } from '../protocol/json.ts'
import type { Json } from '../protocol/types.ts'

export interface ResponseEvent {
  readonly type?: string
  readonly response?: Json
  readonly item?: Json
  readonly item_id?: string
  readonly delta?: string
}

export function eventsIn(frames: string): ResponseEvent[] {
  return Array.from(
    frames.matchAll(/(?:^|\n)data: ?(\{[^\n]*)/g),
    ([, json = '']) => parseJson(json) as ResponseEvent,
  )
}

/** Whether a provider needs the item to continue a conversation. Reasoning and a provider's own tools are optional. */
export const isEssential = (item: Json): boolean => item['type'] === 'message' || 'call_id' in item

/** The frames of only those events and fields from which `partialOutput` gets the ids and the essential items. */
export function draftFrames(events: readonly ResponseEvent[]): string {
  const kept: Json[] = []
  for (const { type, item, item_id, delta = '' } of events) {
    if (item) kept.push({ type, item: isEssential(item) ? item : { id: item['id'], type: item['type'] } })
    if (type !== 'response.output_text.delta') continue
    const last = kept.at(-1)
    if (typeof last?.['delta'] === 'string' && last['item_id'] === item_id) last['delta'] += delta
    else kept.push({ type, item_id, delta })
  }
  return kept.map((event) => `data:${JSON.stringify(event)}\n`).join('')
}

export function partialOutput(events: readonly ResponseEvent[]): Json[] {
  const items = new Map<unknown, { item: Json; text: string; isDone: boolean }>()
  for (const { type, item, item_id: itemId, delta = '' } of events) {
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
  return output
}

export function partialResponse(frames: string): Json | undefined {
  const events = eventsIn(frames)
  const head = events.find(({ response }) => response)?.response
  return head && { ...head, status: 'cancelled', output: partialOutput(events) }
}
