// Lets commands and actors on any thread call a model through their node's gateway.
import { addAbortListener } from 'node:events'
import { Fault, appSettings, defineActor } from 'troupe'
import { modelRequestMsMax } from './keys/accounting.ts'
import { internalKey } from './keys/key-store.ts'
import { ChatCollector, normalizeChat } from './protocol/chat-collector.ts'
import { badResponse } from './protocol/errors.ts'
import { keepAliveFrame, parseResponse } from './protocol/events.ts'
import { PartCollector } from './protocol/reply-parts.ts'
import { newId } from './system-sources.ts'
import type { Self } from 'troupe'
import type { Gateway } from './gateway.ts'
import type { PartChange, ReplyPart } from './protocol/reply-parts.ts'
import type { ChatMessage, ChatRequest, ChatResponse, StreamEvent } from './protocol/types.ts'
import type { RequestRecord } from './statistics.ts'

export const relayPath = 'gateway/relay'
/** By data folder, because one process can run several nodes. */
export const runningGateways: Map<string, Gateway> = new Map()

export interface ChatResult extends RequestRecord {
  readonly message: ChatMessage
  readonly finishReason: string
  /** @internal The parts of a streamed reply, unless it is one text that is followed by the tool calls. */
  readonly parts?: readonly ReplyPart[]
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
  /** @internal Streams the parts, if `onText` is set too. The last changes may be only in the result. */
  readonly onParts?: ((changes: readonly PartChange[]) => unknown) | undefined
  /** @internal Whether the parts include the reasoning. */
  readonly keepsReasoning?: boolean | undefined
}

export async function complete(
  gateway: Gateway,
  request: ChatRequest,
  { signal, costUsdMax, skipsCache, onText, user, mode }: ChatOptions,
  onDelta?: PartCollector['add'],
): Promise<ChatResult> {
  signal?.throwIfAborted()
  const controller = new AbortController()
  using _ = signal && addAbortListener(signal, () => controller.abort())
  const collector = new ChatCollector()
  const collect = (frames: string) => {
    for (const [, json = ''] of frames.matchAll(/(?:^|\n)data: ?(\{[^\n]*)/g)) {
      const event = parseResponse(json) as StreamEvent
      normalizeChat(event)
      collector.add(event)
      const delta = event.choices?.[0]?.delta ?? {}
      onDelta?.(delta, collector.message)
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
        hasStreamed ||= frames !== keepAliveFrame
        collect(frames)
        return undefined
      },
    })
    if (onText) {
      collect(text)
      return { ...record, message: collector.message, finishReason: collector.finishReason }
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
  }
}

interface Relayed {
  readonly id: string
  readonly request: ChatRequest
  readonly options: ChatOptions
  readonly wantsParts?: boolean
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
  onText?: ChatOptions['onText'],
  onDelta?: PartCollector['add'],
): Promise<ChatResult> {
  const gateway = gatewayOf(self)
  const result = complete(gateway, request, { ...options, signal: self.signal, onText }, onDelta)
  const cost = result.then(
    ({ costUsd }) => costUsd,
    (error: unknown) => Number((error as Fault).details?.['costUsd'] ?? 0),
  )
  costs.set(id, cost)
  void cost.then(() => gateway.clock.after(60_000, () => void costs.delete(id)))
  return result
}

/** Changes of parts are collected for this long, so a tool call that arrives at once is not streamed. */
const partBatchMs = 50

export const relay = defineActor('gateway-relay', {
  on: {
    chat: (self, call: Relayed): Promise<ChatResult> => relayCall(self, call),
    cost: async (_, id: string): Promise<number> => (await costs.get(id)) ?? 0,
    /** Yields the changes of parts and the text since the previous item, and then the result. */
    async *stream(self, relayed: Relayed): AsyncGenerator<string | PartChange[] | ChatResult> {
      const { clock } = gatewayOf(self)
      const collector = new PartCollector(relayed.options.keepsReasoning === true)
      let unsent = ''
      let arrival = Promise.withResolvers<void>()
      let batch: ReturnType<typeof clock.after> | undefined
      const call = { isOver: false }
      const onText = (text: string) => {
        unsent += text
        arrival.resolve()
      }
      const onDelta: PartCollector['add'] = (delta, message) => {
        collector.add(delta, message)
        if (collector.hasChanges) batch ??= clock.after(partBatchMs, () => arrival.resolve())
      }
      const result = relayCall(self, relayed, onText, relayed.wantsParts ? onDelta : undefined)
      void Promise.allSettled([result]).then(() => {
        call.isOver = true
        batch?.cancel()
        return arrival.resolve()
      })
      const hasMore = () => !call.isOver || unsent !== ''
      while (hasMore()) {
        await arrival.promise
        if (!hasMore()) break
        arrival = Promise.withResolvers()
        batch?.cancel()
        batch = undefined
        const [changes, text] = [collector.takeChanges(), unsent]
        unsent = ''
        if (changes.length > 0) yield changes
        if (text !== '') yield text
      }
      const reply = await result
      const parts = collector.finish(reply.message)
      yield { ...reply, ...(parts && { parts }) }
    },
  },
  readOnly: ['chat', 'stream', 'cost'],
  // A model may be silent for ten minutes, and then a fallback begins.
  stuckMs: 3_600_000,
})

/**
 * Calls a model from an actor and charges the key `internal`. The node must run the gateway app. The fault of a call
 * that was billed has its `details.costUsd`.
 */
export async function chat(
  self: Pick<Self, 'lookup' | 'node'>,
  request: ChatRequest,
  { signal, onText, onParts, onCancelled, ...options }: ChatOptions = {},
): Promise<ChatResult> {
  const ref = self.lookup(relay, `${relayPath}/${self.node.name}`)
  const limits = { timeoutMs: modelRequestMsMax, ...(signal && { signal }) }
  const id = newId()
  try {
    if (onText === undefined) return await ref.ask('chat', { id, request, options }, limits)
    const relayed = { id, request, options, wantsParts: onParts !== undefined }
    for await (const item of ref.stream('stream', relayed, { ...limits, window: 1 })) {
      if (typeof item === 'string') await onText(item)
      else if (Array.isArray(item)) await onParts?.(item)
      else return item
    }
    throw badResponse('the stream has no result')
  } finally {
    if (signal?.aborted && onCancelled) await onCancelled(await ref.ask('cost', id, { timeoutMs: 30_000 }))
  }
}
