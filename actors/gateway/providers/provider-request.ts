// Writes a client's request in the API of one target.
import { Fault } from 'troupe'
import * as chatToMessages from '../protocol/chat-to-messages.ts'
import * as chatToResponses from '../protocol/chat-to-responses.ts'
import { untranslatable } from '../protocol/errors.ts'
import { adaptChat, adaptItems, adaptMessages, originOf } from '../protocol/foreign-history.ts'
import * as messagesToChat from '../protocol/messages-to-chat.ts'
import * as responsesToChat from '../protocol/responses-to-chat.ts'
import { ownStops } from '../protocol/stop-sequences.ts'
import { toolAliases } from '../protocol/tool-aliases.ts'
import type { Api, ChatRequest, Json, MessagesRequest, RequestBody, Translation } from '../protocol/types.ts'
import type { Target } from './routing.ts'

/** `native` sends a chat through the provider's own API and prompt cache. `compact` is `/responses/compact`. */
export type Mode = 'native' | 'compact' | undefined

export interface ProviderRequest {
  readonly api: Api
  readonly body: RequestBody
  /** In the order that a response passes through them. */
  readonly translations: readonly Translation[]
}

const chatToMessagesWithParts: Translation = { ...chatToMessages, stream: chatToMessages.streamWithParts }

/** Throws `model-request-invalid` if the target's API cannot express the request. */
export function providerRequest(
  clientApi: Api,
  original: RequestBody,
  target: Target,
  mode?: Mode,
): ProviderRequest {
  const { type } = target.provider
  const translations: Translation[] = []
  let api = clientApi
  let body = { ...original }
  const translate = (translation: Translation | undefined, to: Api) => {
    if (translation === undefined) return
    body = translation.request(body) as RequestBody
    translations.unshift(translation)
    api = to
  }
  try {
    if (type === 'anthropic' && api === 'embeddings') throw untranslatable('an embeddings request')
    if (mode === 'compact' && !target.provider.hasResponses) throw untranslatable('compaction')
    if (mode === 'native' && type === 'anthropic') body['cache_control'] ??= { type: 'ephemeral' }
    if (mode === 'native' && target.provider.hasResponses && chatToResponses.canExpress(body))
      translate(chatToResponses, 'responses')
    // Only the Responses API must be asked for readable reasoning.
    if (mode === 'native') delete body['reasoning_summary']
    if (api === 'responses' && !target.provider.hasResponses) translate(responsesToChat, 'chat')
    if (api === 'chat' && type === 'anthropic') {
      translate(ownStops(body, true), 'chat')
      translate(mode === 'native' ? chatToMessagesWithParts : chatToMessages, 'messages')
    }
    if (api === 'messages' && type !== 'anthropic') {
      translate(messagesToChat, 'chat')
      translate(ownStops(body, false), 'chat')
    }
    // A client of the provider's own API gets the provider's verdict on its names.
    if (mode === 'native' || translations.length > 0)
      translate(toolAliases(body, translations.length === 0), api)
    body.model = target.model
    if (api === 'messages') body.messages = adaptMessages((body as MessagesRequest).messages)
    if (api === 'chat') body.messages = adaptChat((body as ChatRequest).messages, type === 'openai')
    if (api === 'chat' && body.stream) body.stream_options = { ...body.stream_options, include_usage: true }
    if (api === 'responses' && Array.isArray(body['input']))
      body['input'] = adaptItems(body['input'] as Json[], originOf(target))
    return { api, body, translations }
  } catch (error) {
    throw Fault.is(error) ? error : untranslatable('a malformed message or tool')
  }
}

export function withOutputLimit(
  { api, body }: ProviderRequest,
  { provider }: Target,
  limit: number | undefined,
): Json {
  if (api === 'embeddings') return body
  if (api === 'responses') return { ...body, max_output_tokens: limit }
  const isOpenAi = provider.type === 'openai'
  return {
    ...body,
    max_completion_tokens: isOpenAi ? limit : undefined,
    max_tokens: isOpenAi ? undefined : limit,
  }
}
