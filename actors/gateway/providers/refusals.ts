// Leaves out of a request what its model has refused: sampling options, and thinking from before a change.
import { createHash } from 'node:crypto'
import { isThinking } from '../protocol/block-order.ts'
import { isObject } from '../protocol/json.ts'
import type { Block, Json, MessagesRequest, RequestBody } from '../protocol/types.ts'

/** How many conversations a target remembers. A forgotten one costs one more refused request. */
const conversationsMax = 10_000

/** Both are anchored, because the rest of a message can quote the request. */
const refusedOption =
  /^(?:Unsupported \w+: )?[`'](temperature|top_p|top_k)[`'] (is deprecated for|is not supported with|does not support)/
const refusedThinking =
  /^messages\.\d+\.content\.\d+: (Invalid `signature` in `thinking` block|`thinking` or `redacted_thinking` blocks in the latest assistant message cannot be modified)/

const thinkingOf = ({ content }: MessagesRequest['messages'][number]): Block[] =>
  Array.isArray(content) ? content.filter(isThinking) : []

function idOf(block: Block): string {
  const { signature, data } = block as Json
  return createHash('sha256')
    .update(String(signature ?? data))
    .digest('base64')
}

/** A client that chooses what happens to such thinking gets what it has chosen. */
const managesThinking = ({ thinking }: Json): boolean => isObject(thinking) && 'block_binding' in thinking

/**
 * A thinking block is bound to all that precedes it. After a refusal, the thinking of that request is left out of the
 * conversation's later ones too, so that the thinking which follows stays valid.
 */
export class Refusals {
  readonly #options = new Set<string>()
  /** For each conversation, the last block that is left out. The least recently used comes first. */
  readonly #lastBlocks = new Set<string>()

  /** The request without what the model is known to refuse. */
  avoid(request: RequestBody, isMessages: boolean): RequestBody {
    const body = { ...request }
    for (const option of this.#options) delete body[option]
    if (!isMessages || this.#lastBlocks.size === 0 || managesThinking(body)) return body
    const { messages } = body as MessagesRequest
    const last = messages.findLastIndex((message) =>
      thinkingOf(message).some((block) => this.#lastBlocks.has(idOf(block)) && this.#remember(block)),
    )
    return last < 0 ? body : withoutThinking(body as MessagesRequest, last)
  }

  /** Returns the request to send instead, if the provider's `error` names something that can be left out. */
  correct(body: RequestBody, error: string): RequestBody | undefined {
    const [, option, reason] = refusedOption.exec(error) ?? []
    if (option !== undefined && body[option] !== undefined) {
      // Other models refuse an option only together with others, such as a reasoning effort.
      if (reason === 'is deprecated for') this.#options.add(option)
      return { ...body, [option]: undefined }
    }
    if (!refusedThinking.test(error) || managesThinking(body)) return undefined
    const last = (body as MessagesRequest).messages.flatMap(thinkingOf).at(-1)
    return last && this.#remember(last) ? withoutThinking(body as MessagesRequest, Infinity) : undefined
  }

  #remember(block: Block): true {
    const id = idOf(block)
    this.#lastBlocks.delete(id)
    this.#lastBlocks.add(id)
    const [oldest = id] = this.#lastBlocks
    if (this.#lastBlocks.size > conversationsMax) this.#lastBlocks.delete(oldest)
    return true
  }
}

function withoutThinking(body: MessagesRequest, lastIndex: number): RequestBody {
  const messages = body.messages.flatMap((message, index) => {
    if (index > lastIndex || !Array.isArray(message.content)) return [message]
    const content = message.content.filter((block) => !isThinking(block))
    return content.length > 0 ? [{ ...message, content }] : []
  })
  return { ...body, messages }
}
