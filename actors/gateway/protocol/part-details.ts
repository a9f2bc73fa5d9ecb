// The citations and provider metadata of a reply's parts, in the form that the AI SDK's providers give them.
import type { Json, ResponseItem } from './types.ts'

export interface PartDetails {
  /** By provider, such as `openai` or `anthropic`. */
  readonly providerMetadata?: Readonly<Record<string, Json>>
  readonly citations?: readonly Json[]
}

/** The value of a delta's `describes_part`. */
export interface PartDescription extends PartDetails {
  readonly type: 'text' | 'reasoning' | 'call'
}

const present = (fields: Json): Json =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined && value !== null))

const sourceOf = ({ url, title }: Json): Json =>
  present({ type: 'source', sourceType: 'url', id: url, url, title })

export function annotationsOf({ type, content }: ResponseItem): Json[] {
  if (type !== 'message' || !Array.isArray(content)) return []
  return content.flatMap((part) => (part as { annotations?: Json[] }).annotations ?? [])
}

/** Describes an item of the Responses API. Reasoning has its encrypted state only when it is done. */
export function describeItem(item: ResponseItem, isDone: boolean): PartDescription | undefined {
  const {
    type,
    id: itemId,
    phase,
    namespace,
    caller,
    encrypted_content: reasoningEncryptedContent = null,
  } = item
  if (type === 'reasoning')
    return { type, providerMetadata: { openai: { itemId, ...(isDone && { reasoningEncryptedContent }) } } }
  if (type === 'function_call')
    return { type: 'call', providerMetadata: { openai: present({ itemId, namespace, caller }) } }
  if (type !== 'message') return undefined
  const annotations = annotationsOf(item)
  const citations = annotations
    .filter((annotation) => annotation['type'] === 'url_citation')
    .map((cited) => ({
      source: sourceOf(cited),
      startIndex: cited['start_index'],
      endIndex: cited['end_index'],
    }))
  return {
    type: 'text',
    providerMetadata: { openai: present({ itemId, phase, ...(annotations.length > 0 && { annotations }) }) },
    ...(citations.length > 0 && { citations }),
  }
}

/** Describes a block of the Messages API, with the citations or the signature that its deltas have added. */
export function describeBlock({
  type,
  signature,
  data,
  caller,
  citations,
}: Json): PartDescription | undefined {
  if (type === 'thinking')
    return {
      type: 'reasoning',
      ...(Boolean(signature) && { providerMetadata: { anthropic: { signature } } }),
    }
  if (type === 'redacted_thinking')
    return { type: 'reasoning', providerMetadata: { anthropic: { redactedData: data } } }
  if (type === 'tool_use' && caller) return { type: 'call', providerMetadata: { anthropic: { caller } } }
  if (!Array.isArray(citations) || citations.length === 0) return undefined
  return {
    type: 'text',
    providerMetadata: { anthropic: { citations } },
    citations: Array.from(
      (citations as Json[]).filter(({ url }) => url),
      (cited) => ({
        source: { ...sourceOf(cited), providerMetadata: { anthropic: cited } },
        citedText: cited['cited_text'],
      }),
    ),
  }
}

/** An Anthropic citation as the annotation of a chat reply. */
export function annotationOf({
  url,
  title,
  cited_text: citedText,
  encrypted_index: encryptedIndex,
}: Json): Json {
  return { url_citation: { url, title, providerMetadata: { anthropic: { citedText, encryptedIndex } } } }
}
