// Metadata, cancellation and streams travel as ordinary messages with reserved names, so routing knows nothing of them.
import { Fault } from '../faults/fault.ts'

/** Wraps a message together with a `CallHeader`. */
export const callName = '$call'
/** Cancels the call whose id is the payload. */
export const cancelName = '$cancel'
/** Requests the next batch of the stream whose id is the payload. */
export const pullName = '$pull'
/** Marks a finished task's place in the mailbox. The result stays with the task, so it can still be cancelled. */
export const taskName = '$task'

/** Total characters in the keys and values of one message's metadata. */
export const metadataCharactersMax = 8_192
/** Items that a stream's producer buffers before it is paused. */
export const streamWindowDefault = 16
/** Largest configurable stream window. */
export const streamWindowMax = 10_000

/** String pairs that accompany a message, such as a caller's identity or a trace context. */
export type Metadata = Readonly<Record<string, string>>

export const noMetadata: Metadata = Object.freeze({})

/** Marks a message of an access rule to the entity that it guards; see `work/access-check.ts`. */
export interface AccessCheckHeader {
  /** Equal in each check of one open operation. */
  readonly key: string
  readonly goesFirst: boolean
  readonly mayRepeatReply: boolean
}

/** The place of an ask among those that one client sends to one actor with `retry`; see `durable/keys/ask-order.ts`. */
export interface AskOrder {
  /** Random, and known only to that client. */
  readonly client: string
  /** Rises with each request, and is equal in all of its attempts. */
  readonly number: number
  /** The first request that is still unanswered, which may be this one. */
  readonly oldest: number
  /** The last unanswered request before this one. */
  readonly after?: number | undefined
  readonly afterKey?: readonly [message: string, key: string] | undefined
  /** An earlier attempt may still be on its way. */
  readonly isInDoubt?: boolean | undefined
  /** The requests between `after` and this one, which the client's socket has refused. */
  readonly refused?: readonly (readonly [number: number, fault: Fault])[] | undefined
}

export function isAskOrder(value: unknown): value is AskOrder {
  const {
    client,
    number,
    oldest,
    after = 0,
    afterKey = ['', ''],
    refused = [],
  } = Object(value) as Record<string, unknown>
  return (
    isCallId(client) &&
    [number, oldest, after].every((one) => Number.isSafeInteger(one)) &&
    Array.isArray(refused) &&
    refused.every((one) => Array.isArray(one) && Number.isSafeInteger(one[0]) && Fault.is(one[1])) &&
    Array.isArray(afterKey) &&
    afterKey.length === 2 &&
    afterKey.every((part) => typeof part === 'string')
  )
}

export interface CallHeader {
  readonly order?: AskOrder | undefined
  readonly accessCheck?: AccessCheckHeader | undefined
  /** The receiving room must have a connection of the caller in the metadata. */
  readonly needsSeat?: boolean | undefined
  readonly metadata?: Metadata | undefined
  /** Set if the caller can cancel. */
  readonly id?: string | undefined
  /** Equal in all attempts of an ask with `retry`, or of a command's or a step's message. An entity takes it as the idempotency key, and other actors ignore it. */
  readonly retryKey?: string | undefined
  /** That key does not expire until it is released. */
  readonly keepsRetryKey?: true | undefined
  /** The caller to whom that key belongs, if the message no longer acts in that name. */
  readonly keyCaller?: string | undefined
  /** Set on a reliable message that creates its receiver, which refuses it if it exists. */
  readonly isCreation?: true | undefined
  /** Set if the caller reads a stream. */
  readonly window?: number | undefined
  /** The payload came from outside the app's trusted nodes and is not validated yet. */
  readonly isExternal?: boolean | undefined
  /** It came from a client or an untrusted node, which may not send internal messages. */
  readonly isUntrusted?: boolean | undefined
}

export interface Message {
  readonly name: string
  readonly payload: unknown
}

export interface CallMessage extends CallHeader, Message {}

/** The reply to a stream's first request and to each pull. */
export interface StreamBatch {
  readonly items: readonly unknown[]
  /** The path to pull from next; absent at the end. */
  readonly producer?: string
  /** Thrown to the consumer after the items. */
  readonly fault?: Fault
}

/** Control messages bypass a busy, full or closed mailbox, because a running handler waits for them. */
export function isControl(name: string): boolean {
  return name === cancelName || name === pullName
}

/** The message as its sender wrote it. */
export function unwrapped(message: Message): Message {
  return (message.name === callName ? parseCall(message.payload) : undefined) ?? message
}

/** The name that the sender used. */
export function messageName({
  name,
  payload,
}: {
  readonly name: string
  readonly payload?: unknown
}): string {
  return unwrapped({ name, payload }).name
}

/** Wraps a message only if its header has content. */
export function withHeader(message: Message, header: CallHeader): Message {
  const { metadata, id, retryKey, accessCheck, isCreation, isExternal, isUntrusted } = header
  const isPlain =
    (metadata ?? id ?? retryKey ?? accessCheck ?? isCreation) === undefined &&
    isExternal !== true &&
    isUntrusted !== true
  return isPlain ? message : { name: callName, payload: Object.assign({}, message, header) }
}

/** The mark travels with the message, so it survives forwarding and moves. */
export function markedUntrusted({ name, payload }: Message): Message {
  const message: unknown = name === callName ? payload : { name, payload }
  return { name: callName, payload: { ...(Object(message) as object), isExternal: true, isUntrusted: true } }
}

/** An untrusted sender cannot mark its `$call` as an access check. */
export function accessCheckIn(call: unknown): AccessCheckHeader | undefined {
  const { accessCheck, isUntrusted } = Object(call) as CallHeader
  return isUntrusted !== true && typeof accessCheck?.key === 'string' ? accessCheck : undefined
}

/** Validates an untrusted `$call` payload. */
export function parseCall(payload: unknown): CallMessage | undefined {
  const { name, metadata, id, window, order } = Object(payload) as Record<string, unknown>
  if (typeof name !== 'string' || name === callName) return undefined
  if (metadata !== undefined && metadataProblem(metadata) !== undefined) return undefined
  if (order !== undefined && !isAskOrder(order)) return undefined
  if (id !== undefined && !isCallId(id)) return undefined
  if (window !== undefined && (id === undefined || !isWindow(window))) return undefined
  return payload as CallMessage
}

export function isCallId(id: unknown): id is string {
  return typeof id === 'string' && id.length <= 64
}

export function isWindow(window: unknown): boolean {
  return typeof window === 'number' && Number.isInteger(window) && window >= 1 && window <= streamWindowMax
}

/** @throws {Fault} `metadata-invalid` */
export function mergeMetadata(
  inherited: Metadata | undefined,
  added: Metadata | undefined,
): Metadata | undefined {
  if (added === undefined) return inherited
  const merged = Object.freeze(inherited === undefined ? { ...added } : { ...inherited, ...added })
  const problem = metadataProblem(added) ?? (inherited && metadataProblem(merged))
  if (problem === undefined) return merged
  throw new Fault('metadata-invalid', `Cannot attach metadata: ${problem}`, {
    hint: 'Pass an object of short strings, and put other data in the payload.',
  })
}

function metadataProblem(metadata: unknown): string | undefined {
  if (typeof metadata !== 'object' || metadata === null || Symbol.iterator in metadata)
    return 'it is not a plain object'
  let characters = 0
  for (const key of Object.keys(metadata)) {
    const value = (metadata as Record<string, unknown>)[key]
    if (typeof value !== 'string') return `a value is of type ${typeof value}, not string`
    characters += key.length + value.length
    if (characters > metadataCharactersMax) return `it has more than ${metadataCharactersMax} characters`
  }
  return undefined
}

export function cancelledFault(path: string, name: string): Fault {
  return new Fault('ask-cancelled', `Cannot complete "${name}" in "${path}": the caller cancelled it`, {
    hint: 'The handler may have run in part; retry only if the message is idempotent.',
    outcome: 'unknown',
  })
}
