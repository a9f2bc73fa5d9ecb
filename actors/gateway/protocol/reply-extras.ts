// Reads the reasoning and the citations of a chat reply, in the dialects of the providers.
export interface ChatSource {
  readonly url: string
  readonly title?: string
}

interface Extras {
  readonly reasoning?: unknown
  readonly reasoning_content?: unknown
  readonly thinking_blocks?: readonly { thinking?: string }[] | null
  readonly annotations?: readonly { url_citation?: ChatSource }[] | null
}

/** The readable reasoning of a message or a delta, without signatures and encrypted state. */
export function reasoningOf(message: object): string {
  const { reasoning, reasoning_content: content, thinking_blocks: blocks } = message as Extras
  const text = content ?? reasoning
  return typeof text === 'string' ? text : (blocks ?? []).map(({ thinking = '' }) => thinking).join('')
}

export function sourcesOf(message: object): ChatSource[] {
  return ((message as Extras).annotations ?? []).flatMap(({ url_citation: cited }) =>
    cited ? [{ url: cited.url, ...(cited.title && { title: cited.title }) }] : [],
  )
}
