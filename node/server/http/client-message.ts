// Reads a client's message to an actor, and asks it once it is accepted.
import { isKey, keyCharactersMax } from '../../../runtime/protocol/system-messages.ts'
import { entityPath } from '../../../runtime/contracts/entity-key.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { timeoutMsDefault } from '../../../runtime/protocol/ask-timeout.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { isPath } from '../../../runtime/contracts/path.ts'
import { traceMetadata } from '../../commands/admin/tracing/trace-context.ts'
import { requestInvalid } from './fault-status.ts'
import { decodePayload, encodeReply, readCodec } from './value-codec.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { IncomingHttpHeaders } from 'node:http'
import type { AskOrder } from '../../../runtime/protocol/call-message.ts'
import type { Ref } from '../../../runtime/definitions/actor.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { MessageRequest } from '../../client/protocol.ts'
import type { JsonObject } from './json.ts'

/** The longest that a client's ask may wait. */
export const clientAskMsMax = 3_600_000
/** Characters of a path, message name or topic in a request. */
export const requestNameLengthMax = 4_096

/** A message that has passed authorization. Its receiver applies the `accepts` schema. */
export interface AcceptedMessage extends MessageRequest {
  readonly ref: Ref
  readonly needsSeat: boolean
  readonly order?: AskOrder | undefined
  /** Removes from a reply what its caller must not see. */
  readonly redact?: (reply: unknown) => unknown
  readonly metadata: Readonly<Record<string, string>>
}

export function acceptedFrom(
  callerId: string,
  request: MessageRequest,
  host: Host,
  needsSeat: boolean = false,
): AcceptedMessage {
  const { path, message, payload, timeout, idempotencyKey, retryKey, codec } = request
  const metadata = { caller: callerId }
  return {
    path,
    message,
    payload,
    timeout,
    idempotencyKey,
    retryKey,
    codec,
    needsSeat,
    ref: refAt(host, path),
    metadata,
  }
}

/** Resolves with the reply in the client's codec. */
export function askAccepted(accepted: AcceptedMessage, signal: CancelSignal | undefined): Promise<unknown> {
  const {
    ref,
    message,
    payload,
    metadata,
    timeout: timeoutMs = timeoutMsDefault,
    idempotencyKey,
    retryKey,
    needsSeat,
  } = accepted
  const convertReply = (reply: unknown): unknown =>
    encodeReply(accepted.redact?.(reply) ?? reply, accepted.codec)
  // A client that sends a key will retry, so its disconnection does not cancel the handler.
  const options =
    (idempotencyKey ?? retryKey) === undefined
      ? { timeoutMs, metadata, isExternal: true, needsSeat, convertReply, signal }
      : {
          timeoutMs,
          metadata,
          isExternal: true,
          needsSeat,
          convertReply,
          idempotencyKey,
          retryKey,
          order: accepted.order,
        }
  return ref.ask(message, payload, options)
}

/** The body of the response to an ask over HTTP. @param closed aborts when the connection closes */
export async function answerAsk(accepted: AcceptedMessage, closed: AbortSignal): Promise<object> {
  const { path, message, timeout } = accepted
  // Cancellation has a cost for each message, so only asks that set their own timeout support it.
  return { path, message, reply: await askAccepted(accepted, timeout === undefined ? undefined : closed) }
}

/** Continues the caller's W3C trace. */
export function withTrace(accepted: AcceptedMessage, headers: IncomingHttpHeaders): AcceptedMessage {
  if (headers['traceparent'] === undefined && headers['baggage'] === undefined) return accepted
  return { ...accepted, metadata: { ...accepted.metadata, ...traceMetadata(headers) } }
}

/** Adds the header `Idempotency-Key` to a message's fields. @throws {Fault} `request-invalid` */
export function withKey(body: JsonObject, headers: IncomingHttpHeaders): JsonObject {
  const idempotencyKey = idempotencyKeyOf(headers)
  if (idempotencyKey === undefined) return body
  if ((body['idempotencyKey'] ?? idempotencyKey) !== idempotencyKey)
    throw requestInvalid('the header Idempotency-Key differs from the field "idempotencyKey"')
  return { ...body, idempotencyKey }
}

/** The IETF draft quotes the value, and most clients do not. @throws {Fault} `request-invalid` */
export function idempotencyKeyOf(headers: IncomingHttpHeaders): string | undefined {
  const header = headers['idempotency-key']
  if (header === undefined) return undefined
  const key = /^"(.*)"$/.exec(String(header))?.[1]?.replaceAll(/\\(["\\])/g, '$1') ?? header
  if (isKey(key)) return key
  throw requestInvalid(
    `the header Idempotency-Key must be 1 to ${keyCharactersMax} printable ASCII characters`,
  )
}

const messageFields = new Set([
  'path',
  'key',
  'actor',
  'message',
  'payload',
  'timeout',
  'idempotencyKey',
  'retryKey',
  'codec',
])

/** Ignoring the key would let a retry take effect twice. */
export function refuseKey({ idempotencyKey, retryKey }: MessageRequest, what: string): void {
  if ((idempotencyKey ?? retryKey) !== undefined)
    throw requestInvalid(`${what} cannot have an idempotency key; send an ask`)
}

/** @throws {Fault} `request-invalid` `name-invalid` `message-unknown` */
export function readMessage(body: JsonObject): MessageRequest {
  const { actor, path = actor, message, payload, timeout, idempotencyKey, retryKey } = body
  for (const key in body)
    if (!messageFields.has(key)) throw requestInvalid(`there is no field "${key.slice(0, 60)}"`)
  if (timeout !== undefined && (typeof timeout !== 'number' || timeout < 1 || timeout > clientAskMsMax))
    throw requestInvalid(`"timeout" must be 1 to ${clientAskMsMax} milliseconds`)
  if (retryKey !== undefined && !isKey(retryKey)) throw requestInvalid('"retryKey" is not a valid key')
  const codec = readCodec(body['codec'])
  return {
    path: actorPath(readName('path', path), body['key']),
    message: messageName(readName('message', message)),
    payload: decodePayload(payload, codec),
    codec,
    timeout,
    retryKey,
    idempotencyKey: idempotencyKey === undefined ? undefined : readName('idempotencyKey', idempotencyKey),
  }
}

/** The path of a message's receiver, however it is written. Empty if the message is invalid. */
export function receiverOf({ actor, path = actor, key }: JsonObject): string {
  try {
    return actorPath(readName('path', path), key)
  } catch {
    return ''
  }
}

/** An entity's key may be given separately, or unencoded as in `cart/josé`. @throws {Fault} `name-invalid` */
function actorPath(path: string, key: unknown): string {
  if (isPath(path)) return key === undefined ? path : entityPath({ name: path }, key)
  const [name = '', ...rest] = path.split('/')
  if (key === undefined && isPath(name) && rest.length === 1) return entityPath({ name }, rest[0])
  throw new Fault('name-invalid', `Cannot send to "${escapeText(path, 100)}": it is not an actor path`, {
    hint: 'For an entity, pass its type as "path" and any string as "key".',
  })
}

/** The runtime's own messages could otherwise be used to forge metadata. */
export function messageName(name: string): string {
  if (!name.startsWith('$')) return name
  throw new Fault(
    'message-unknown',
    `Cannot send "${escapeText(name, 60)}": names that begin with "$" are reserved`,
    {
      hint: "Send one of the actor's own messages.",
    },
  )
}

/** @throws {Fault} `request-invalid` */
export function readName(field: string, value: unknown): string {
  if (typeof value === 'string' && value !== '' && value.length <= requestNameLengthMax) return value
  throw requestInvalid(`"${field}" must be a string of 1 to ${requestNameLengthMax} characters`)
}
