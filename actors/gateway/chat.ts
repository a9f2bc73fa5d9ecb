// Lets commands and actors on any thread call a model through their node's gateway.
import { Fault, appSettings, defineActor } from 'troupe'
import { modelRequestMsMax } from './keys/accounting.ts'
import { internalKey } from './keys/key-store.ts'
import { badResponse } from './protocol/errors.ts'
import type { Self } from 'troupe'
import type { Gateway } from './gateway.ts'
import type { ChatMessage, ChatRequest, ChatResponse } from './protocol/types.ts'
import type { RequestRecord } from './statistics.ts'

export const relayPath = 'gateway/relay'
/** By data folder, because one process can run several nodes. */
export const runningGateways: Map<string, Gateway> = new Map()

export interface ChatResult extends RequestRecord {
  readonly message: ChatMessage
  readonly finishReason: string
}

export interface ChatOptions {
  /** Refuses with `model-spend-exceeded` if the call could cost more. Set `max_tokens` with it. */
  readonly costUsdMax?: number | undefined
  readonly skipsCache?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

export async function complete(
  gateway: Gateway,
  request: ChatRequest,
  { signal, costUsdMax, skipsCache }: ChatOptions,
): Promise<ChatResult> {
  signal?.throwIfAborted()
  const controller = new AbortController()
  const cancel = () => controller.abort()
  signal?.addEventListener('abort', cancel)
  try {
    const { text, record } = await gateway.handle({
      api: 'chat',
      body: { ...request, stream: false },
      key: internalKey,
      controller,
      costUsdMax,
      skipsCache,
    })
    const [choice] = (JSON.parse(text) as ChatResponse).choices
    if (!choice?.message) throw badResponse('it has no message')
    return { ...record, message: choice.message, finishReason: choice.finish_reason }
  } catch (error) {
    throw Fault.wrap(error, 'gateway-failed', 'Cannot call the model')
  } finally {
    signal?.removeEventListener('abort', cancel)
  }
}

export const relay = defineActor('gateway-relay', {
  on: {
    chat(self, { request, options }: { request: ChatRequest; options: ChatOptions }): Promise<ChatResult> {
      const gateway = runningGateways.get(appSettings(self, 'gateway').dataDir)
      if (gateway === undefined)
        throw new Fault('gateway-unavailable', 'The gateway is not running on this node', {
          hint: 'Retry when the node has started.',
        })
      return complete(gateway, request, { ...options, signal: self.signal })
    },
  },
  readOnly: ['chat'],
})

/** Calls a model from an actor and charges the key `internal`. The node must run the gateway app. */
export function chat(
  self: Pick<Self, 'lookup' | 'node'>,
  request: ChatRequest,
  { signal, ...options }: ChatOptions = {},
): Promise<ChatResult> {
  return self
    .lookup(relay, `${relayPath}/${self.node.name}`)
    .ask('chat', { request, options }, { timeoutMs: modelRequestMsMax, ...(signal && { signal }) })
}
