// Adapts a conversation that another provider took part in. A provider's own conversation is unchanged.
import { isPackedState } from './reasoning.ts'
import type { Block, ChatMessage, Json, MessagesRequest } from './types.ts'

/** Anthropic requires unique tool ids of letters, digits, `_` and `-`, and accepts only its own reasoning. */
export function adaptMessages(messages: MessagesRequest['messages']): MessagesRequest['messages'] {
  const used = new Set<string>()
  const unanswered = new Map<string, string[]>()
  const adapt = (block: Block): Block[] => {
    if (block.type === 'redacted_thinking' && isPackedState(block.data)) return []
    if (block.type === 'tool_result')
      return [{ ...block, tool_use_id: unanswered.get(block.tool_use_id)?.shift() ?? block.tool_use_id }]
    if (block.type !== 'tool_use') return [block]
    let id = block.id.replaceAll(/[^\w-]/g, '_') || 'call'
    while (used.has(id)) id += `_${used.size}`
    used.add(id)
    unanswered.set(block.id, [...(unanswered.get(block.id) ?? []), id])
    return [{ ...block, id }]
  }
  return messages.map((message) =>
    Array.isArray(message.content) ? { ...message, content: message.content.flatMap(adapt) } : message,
  )
}

/** Removes Anthropic's reasoning, and for OpenAI, which refuses unknown fields, that of all other providers. */
export function adaptChat(messages: ChatMessage[], isOpenAi: boolean): ChatMessage[] {
  return messages.map((original) => {
    if (original.role !== 'assistant') return original
    const { thinking_blocks: _, ...message } = original
    if (!isOpenAi) return message
    delete message.reasoning_content
    delete message.reasoning_details
    delete message.extra_content
    if (message.tool_calls)
      message.tool_calls = message.tool_calls.map(({ extra_content: _state, ...call }) => call)
    return message
  })
}

/** The ids of the items that the gateway made: a kind, the response's random part, and a position. */
export const ownItemId: RegExp = /^[a-z]+_(tg[\da-f]{32})_\d+$/

/** The field that marks an item which the gateway put in place of a reference. It names the target that has the item. */
export const originField = 'troupe_origin'

export const originOf = ({ provider, model }: { provider: { name: string }; model: string }): string =>
  `${provider.name}/${model}`

/** OpenAI looks up the ids of input items, and knows neither the gateway's ids nor those of another account. */
export function adaptItems(items: Json[], target?: string): Json[] {
  return items.flatMap((item): Json[] => {
    const { [originField]: origin, ...content } = item
    if (origin !== undefined) {
      if (origin === target) return [{ type: 'item_reference', id: item['id'] }]
      return item['type'] === 'reasoning' ? [] : [{ ...content, id: undefined }]
    }
    if (isPackedState(item['encrypted_content'])) return []
    if (typeof item['id'] !== 'string' || !ownItemId.test(item['id'])) return [item]
    return item['type'] === 'reasoning' ? [] : [{ ...item, id: undefined }]
  })
}
