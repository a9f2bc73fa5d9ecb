// Reads the reasoning, the citations and the images of a chat reply, in the dialects of the providers.
import type { PartDetails } from './part-details.ts'

export interface ChatSource extends PartDetails {
  readonly url: string
  readonly title?: string
}

interface Extras {
  readonly reasoning?: unknown
  readonly reasoning_content?: unknown
  readonly thinking_blocks?: readonly { thinking?: string }[] | null
  readonly images?: readonly { image_url?: { url?: unknown } }[] | null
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
    cited
      ? [
          {
            url: cited.url,
            ...(cited.title && { title: cited.title }),
            ...(cited.providerMetadata && { providerMetadata: cited.providerMetadata }),
          },
        ]
      : [],
  )
}

/** The data URLs of generated images, as OpenRouter and LiteLLM send them. */
export function imagesOf(message: object): string[] {
  return ((message as Extras).images ?? [])
    .map(({ image_url: image }) => String(image?.url))
    .filter((url) => /^data:image\/\w+;base64,/.test(url))
}
