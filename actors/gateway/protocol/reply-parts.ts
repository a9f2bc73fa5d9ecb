// Records the parts of a streamed reply in their order, which a chat message cannot express.
//
// The translations that only agents use add three fields to a chat delta. `starts_part` ends the open text or reasoning,
// and the `content` of that delta is a separator that belongs to no part. `call_preview` is a piece of a tool call that
// is sent whole later. `describes_part` sets the details of the open text, the open reasoning or the latest call.
import { imagesOf, reasoningOf, sourcesOf } from './reply-extras.ts'
import type { PartDescription, PartDetails } from './part-details.ts'
import type { ChatMessage, Json } from './types.ts'

/**
 * A part of a model's reply. A `text` part is a range of the reply's text. The `call` parts stand for the reply's tool
 * calls, in order. While the model is writing, a `call-draft` has the arguments so far.
 */
export type ReplyPart = PartDetails &
  (
    | { readonly type: 'text'; readonly start: number; readonly end?: number }
    | { readonly type: 'reasoning'; readonly text: string }
    | { readonly type: 'refusal'; readonly text: string }
    | { readonly type: 'source'; readonly url: string; readonly title?: string }
    | { readonly type: 'file'; readonly url: string }
    | { readonly type: 'call' }
    | { readonly type: 'call-draft'; readonly tool: string; readonly text: string }
  )

/** Replaces the part at `index`. The part's `text` follows the first `offset` characters of the earlier text. */
export interface PartChange {
  readonly index: number
  readonly offset: number
  readonly part: ReplyPart
}

const textOf = (part: ReplyPart | undefined): string => (part && 'text' in part ? part.text : '')

/** One text that is followed by the tool calls needs no list of parts, unless they have details. */
const isPlain = (parts: readonly ReplyPart[]): boolean =>
  parts.every(
    ({ type, providerMetadata }, index) =>
      !providerMetadata && (type === 'call' || (type === 'text' && index === 0)),
  )

export class PartCollector {
  readonly #keepsReasoning: boolean
  /** A part is replaced and never modified, so a comparison with `#taken` finds the changes. */
  readonly #parts: ReplyPart[] = []
  #taken: readonly ReplyPart[] = []
  /** By the number of a tool call, the index of its part. */
  readonly #callIndexes: number[] = []
  #textLength = 0
  #openText: { index: number; start: number } | undefined
  /** They can arrive before the text's first word. */
  #textDetails: PartDetails = {}
  #openReasoningIndex: number | undefined

  constructor(keepsReasoning: boolean) {
    this.#keepsReasoning = keepsReasoning
  }

  /** `message` is the reply so far, including this delta. */
  add(delta: Json & { content?: string | null }, message: ChatMessage): void {
    const parts = this.#parts
    const start = this.#textLength
    this.#textLength += delta.content?.length ?? 0
    if (delta['starts_part']) return this.#endParts(start)
    if (delta['describes_part']) return this.#describe(delta['describes_part'] as PartDescription)
    const reasoning = reasoningOf({ ...delta, thinking_blocks: null })
    if (reasoning) this.#addReasoning(reasoning)
    if (delta.content)
      this.#openText ??= { index: parts.push({ type: 'text', start, ...this.#textDetails }) - 1, start }
    const preview = delta['call_preview'] as { index: number; tool: string; text: string } | undefined
    if (preview) {
      const index = (this.#callIndexes[preview.index] ??= parts.length)
      parts[index] = {
        ...parts[index],
        type: 'call-draft',
        tool: preview.tool,
        text: textOf(parts[index]) + preview.text,
      }
    }
    for (const [number, { function: call }] of (message.tool_calls ?? []).entries()) {
      const index = (this.#callIndexes[number] ??= parts.length)
      if (index === parts.length || textOf(parts[index]) !== call.arguments)
        parts[index] = { ...parts[index], type: 'call-draft', tool: call.name, text: call.arguments }
    }
    for (const source of sourcesOf(delta)) parts.push({ type: 'source', ...source })
    for (const url of imagesOf(delta)) parts.push({ type: 'file', url })
  }

  get hasChanges(): boolean {
    return !isPlain(this.#parts) && this.#parts.some((part, index) => part !== this.#taken[index])
  }

  /** The changes since the last call. A file has its content only in the finished reply. */
  takeChanges(): PartChange[] {
    if (!this.hasChanges) return []
    const before = this.#taken
    this.#taken = [...this.#parts]
    return this.#parts.flatMap((part, index): PartChange[] => {
      if (part === before[index]) return []
      if (part.type === 'file') return [{ index, offset: 0, part: { type: 'file', url: '' } }]
      const offset = textOf(before[index]).length
      return [{ index, offset, part: 'text' in part ? { ...part, text: part.text.slice(offset) } : part }]
    })
  }

  /** Returns nothing if the message alone describes the reply. */
  finish(message: ChatMessage): ReplyPart[] | undefined {
    const parts = Array.from(this.#parts, (part): ReplyPart => {
      const { type, providerMetadata } = part
      return type === 'call-draft' ? { type: 'call', ...(providerMetadata && { providerMetadata }) } : part
    })
    // Some servers send reasoning only as whole thinking blocks.
    const text = this.#keepsReasoning ? reasoningOf(message) : ''
    if (text && !parts.some(({ type }) => type === 'reasoning')) parts.unshift({ type: 'reasoning', text })
    if (message.refusal) parts.push({ type: 'refusal', text: message.refusal, ...this.#textDetails })
    return isPlain(parts) ? undefined : parts
  }

  #describe({ type, ...details }: PartDescription): void {
    // Reasoning that has only encrypted state is a part without text.
    if (type === 'reasoning' && this.#openReasoningIndex === undefined) this.#addReasoning('')
    if (type === 'text') this.#textDetails = details
    const indexes = {
      text: this.#openText?.index,
      reasoning: this.#openReasoningIndex,
      call: this.#callIndexes.at(-1),
    }
    this.#update(indexes[type], details)
  }

  #update(index: number | undefined, fields: PartDetails & { end?: number }): void {
    const part = index === undefined ? undefined : this.#parts[index]
    if (index !== undefined && part) this.#parts[index] = { ...part, ...fields }
  }

  #addReasoning(text: string): void {
    if (!this.#keepsReasoning) return
    const last = this.#parts.length - 1
    const index = this.#openReasoningIndex === last ? last : last + 1
    this.#parts[index] = { ...this.#parts[index], type: 'reasoning', text: textOf(this.#parts[index]) + text }
    this.#openReasoningIndex = index
  }

  #endParts(end: number): void {
    this.#update(this.#openText?.index, { end })
    this.#openText = undefined
    this.#textDetails = {}
    this.#openReasoningIndex = undefined
  }
}
