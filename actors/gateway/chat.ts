// Lets commands and actors on any thread call a model through their node's gateway.
import { Fault, appSettings, defineActor } from 'troupe'
import { modelRequestMsMax } from './keys/accounting.ts'
import { internalKey } from './keys/key-store.ts'
import { ChatCollector, normalizeChat } from './protocol/chat-collector.ts'
import { badResponse } from './protocol/errors.ts'
import { parseResponse } from './protocol/events.ts'
import { imagesOf, reasoningOf, sourcesOf } from './protocol/reply-extras.ts'
import { newId } from './system-sources.ts'
import type { Self } from 'troupe'
import type { Gateway } from './gateway.ts'
import type { ChatSource } from './protocol/reply-extras.ts'
import type { ChatMessage, ChatRequest, ChatResponse, StreamEvent } from './protocol/types.ts'
import type { RequestRecord } from './statistics.ts'

export const relayPath = 'gateway/relay'
/** By data folder, because one process can run several nodes. */
export const runningGateways: Map<string, Gateway> = new Map()

export interface ChatResult extends RequestRecord {
  readonly message: ChatMessage
  readonly finishReason: string
  /** @internal The readable reasoning of a streamed reply. */
  readonly reasoning?: string
  /** @internal The pages that a streamed reply cites. */
  readonly sources?: readonly ChatSource[]
  /** The data URLs of generated images, if there are any. */
  readonly images?: readonly string[]
}

export interface ChatOptions {
  /** Refuses with `model-spend-exceeded` if the call could cost more. Set `max_tokens` with it. */
  readonly costUsdMax?: number | undefined
  readonly skipsCache?: boolean | undefined
  /** The end user, for the key's budget and usage per user. */
  readonly user?: string | undefined
  /** @internal Uses the Responses API or Anthropic's prompt cache, where the provider has one. */
  readonly mode?: 'native' | undefined
  /** @internal Gets the cost of a call that the signal has ended. */
  readonly onCancelled?: ((costUsd: number) => unknown) | undefined
  readonly signal?: AbortSignal | undefined
  /** Streams the reply. Text accumulates while a returned promise is pending. */
  readonly onText?: ((text: string) => unknown) | undefined
  /** @internal Streams the reasoning, if `onText` is set too. */
  readonly onReasoning?: ((text: string) => unknown) | undefined
}

export async function complete(
  gateway: Gateway,
  request: ChatRequest,
  { signal, costUsdMax, skipsCache, onText, onReasoning, user, mode }: ChatOptions,
): Promise<ChatResult> {
  signal?.throwIfAborted()
  const controller = new AbortController()
  const cancel = () => controller.abort()
  signal?.addEventListener('abort', cancel)
  const collector = new ChatCollector()
  let reasoning = ''
  const images: string[] = []
  const sources: ChatSource[] = []
  const collect = (frames: string) => {
    for (const [, json = ''] of frames.matchAll(/(?:^|\n)data: ?(\{[^\n]*)/g)) {
      const event = parseResponse(json) as StreamEvent
      normalizeChat(event)
      collector.add(event)
      const delta = event.choices?.[0]?.delta ?? {}
      const thought = reasoningOf({ ...delta, thinking_blocks: null })
      reasoning += thought
      sources.push(...sourcesOf(delta))
      images.push(...imagesOf(delta))
      if (thought) onReasoning?.(thought)
      if (delta.content) onText?.(delta.content)
    }
  }
  let hasStreamed = false
  let costUsd = 0
  try {
    const { text, record } = await gateway.handle({
      api: 'chat',
      body: { ...request, stream: onText !== undefined },
      key: internalKey,
      controller,
      costUsdMax,
      skipsCache,
      user,
      mode,
      onEnd: (ended) => (costUsd = ended.costUsd),
      write(frames) {
        hasStreamed = true
        collect(frames)
        return undefined
      },
    })
    if (onText) {
      collect(text)
      // Thinking blocks are not increments, so they are read from the whole message.
      reasoning ||= reasoningOf(collector.message)
      return {
        ...record,
        message: collector.message,
        finishReason: collector.finishReason,
        reasoning,
        sources,
        ...(images.length > 0 && { images }),
      }
    }
    const response: unknown = JSON.parse(text)
    normalizeChat(response as StreamEvent)
    const [choice] = (response as ChatResponse).choices
    if (!choice?.message) throw badResponse('it has no message')
    return { ...record, message: choice.message, finishReason: choice.finish_reason }
  } catch (error) {
    const fault = Fault.wrap(error, 'gateway-failed', 'Cannot call the model')
    if (!hasStreamed && costUsd === 0) throw fault
    throw Fault.from({ ...fault.toJSON(), details: { ...fault.details, costUsd, hasStreamed } })
  } finally {
    signal?.removeEventListener('abort', cancel)
  }
}

interface Relayed {
  readonly id: string
  readonly request: ChatRequest
  readonly options: ChatOptions
}

function gatewayOf(self: Self): Gateway {
  const gateway = runningGateways.get(appSettings(self, 'gateway').dataDir)
  if (gateway) return gateway
  throw new Fault('gateway-unavailable', 'The gateway is not running on this node', {
    hint: 'Retry when the node has started.',
  })
}

/** The costs of calls in progress, by id. A caller that cancels one has a minute to ask. */
const costs = new Map<string, Promise<number>>()

function relayCall(
  self: Self,
  { id, request, options }: Relayed,
  listeners?: Pick<ChatOptions, 'onText' | 'onReasoning'>,
): Promise<ChatResult> {
  const gateway = gatewayOf(self)
  const result = complete(gateway, request, { ...options, signal: self.signal, ...listeners })
  const cost = result.then(
    ({ costUsd }) => costUsd,
    (error: unknown) => Number((error as Fault).details?.['costUsd'] ?? 0),
  )
  costs.set(id, cost)
  void cost.then(() => gateway.clock.after(60_000, () => void costs.delete(id)))
  return result
}

export const relay = defineActor('gateway-relay', {
  on: {
    chat: (self, call: Relayed): Promise<ChatResult> => relayCall(self, call),
    cost: async (_, id: string): Promise<number> => (await costs.get(id)) ?? 0,
    /** Yields the reasoning and the text since the previous item, and then the result. */
    async *stream(self, relayed: Relayed): AsyncGenerator<string | { thought: string } | ChatResult> {
      let unsent = ''
      let unsentThought = ''
      let arrival = Promise.withResolvers<void>()
      const call = { isOver: false }
      const onText = (text: string) => {
        unsent += text
        arrival.resolve()
      }
      const onReasoning = (text: string) => {
        unsentThought += text
        arrival.resolve()
      }
      const result = relayCall(self, relayed, { onText, onReasoning })
      void Promise.allSettled([result]).then(() => {
        call.isOver = true
        return arrival.resolve()
      })
      while (!call.isOver || unsent !== '') {
        if (unsent === '' && unsentThought === '') await arrival.promise
        arrival = Promise.withResolvers()
        const text = unsent
        unsent = ''
        const thought = unsentThought
        unsentThought = ''
        if (thought !== '') yield { thought }
        if (text !== '') yield text
      }
      yield await result
    },
  },
  readOnly: ['chat', 'stream', 'cost'],
})

/**
 * Calls a model from an actor and charges the key `internal`. The node must run the gateway app. The fault of a call
 * that was billed has its `details.costUsd`.
 */
export async function chat(
  self: Pick<Self, 'lookup' | 'node'>,
  request: ChatRequest,
  { signal, onText, onReasoning, onCancelled, ...options }: ChatOptions = {},
): Promise<ChatResult> {
  const ref = self.lookup(relay, `${relayPath}/${self.node.name}`)
  const limits = { timeoutMs: modelRequestMsMax, ...(signal && { signal }) }
  const id = newId()
  try {
    if (onText === undefined) return await ref.ask('chat', { id, request, options }, limits)
    for await (const item of ref.stream('stream', { id, request, options }, { ...limits, window: 1 })) {
      if (typeof item === 'string') await onText(item)
      else if ('thought' in item) await onReasoning?.(item.thought)
      else return item
    }
    throw badResponse('the stream has no result')
  } finally {
    if (signal?.aborted && onCancelled) await onCancelled(await ref.ask('cost', id, { timeoutMs: 30_000 }))
  }
}
