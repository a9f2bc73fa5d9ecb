// Anthropic wants a reply back with its blocks in their original order, which a chat message cannot express.
import type { Block, Json } from './types.ts'

/** One entry for each block of a reply. A number is the length of a text. */
type BlockOrder = ('thinking' | 'call' | number)[]

export const isThinking = ({ type }: Block): boolean => type === 'thinking' || type === 'redacted_thinking'

function orderOf(blocks: readonly Block[]): BlockOrder {
  return blocks.flatMap((block): BlockOrder => {
    if (block.type === 'text') return [block.text.length]
    if (block.type === 'tool_use') return ['call']
    return isThinking(block) ? ['thinking'] : []
  })
}

/** The first thinking block carries the order, unless that is the usual one: thinking, one text, calls. */
export function thinkingWithOrder(blocks: readonly Block[]): Block[] {
  const order = orderOf(blocks)
  const kinds = order.map((entry) => (typeof entry === 'number' ? 'x' : entry[0])).join('')
  const isUsual = /^t*x?c*$/.test(kinds)
  return Array.from(blocks.filter(isThinking), (block, index) =>
    index > 0 || isUsual ? block : { ...block, order },
  )
}

/** The blocks of an assistant's message. They get the usual order if the message no longer fits the recorded one. */
export function inOriginalOrder(thinking: readonly Block[], content: Json[], calls: Json[]): Json[] {
  const thoughts = Array.from(thinking, (block): Json => ({ ...block, order: undefined }))
  const order = (thinking[0] as Json | undefined)?.['order']
  const count = (kind: string) => (order as BlockOrder).filter((entry) => entry === kind).length
  if (!Array.isArray(order) || count('thinking') !== thoughts.length || count('call') !== calls.length)
    return [...thoughts, ...content, ...calls]
  const lengths = order.filter((entry) => typeof entry === 'number')
  if (lengths.length === 0 && content.length > 0) return [...thoughts, ...content, ...calls]
  const [others, texts] = [{ thinking: [...thoughts], call: [...calls] }, split(content, lengths)]
  return order.flatMap((entry: unknown): Json[] =>
    entry === 'thinking' || entry === 'call' ? others[entry].splice(0, 1) : (texts.shift() ?? []),
  )
}

/** A text whose length has changed, as by redaction, stays whole in the place of the first one. */
function split(content: Json[], lengths: readonly number[]): Json[][] {
  const text = content.length === 1 ? content[0]?.['text'] : undefined
  if (typeof text !== 'string' || text.length !== lengths.reduce((sum, length) => sum + length, 0))
    return [content]
  let end = 0
  return lengths.map((length) => {
    const piece = text.slice(end, (end += length))
    return piece.trim() === '' ? [] : [{ ...content[0], text: piece }]
  })
}
