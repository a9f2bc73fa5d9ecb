// The object that a handler has for one connection, and the encoding of what it sends.
import { copyData } from '../../../runtime/base/copy-data.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isRef } from '../../../runtime/messaging/ref.ts'
import { toExactJson, unencodable } from '../../../transports/codec/exact-json.ts'
import { toReplyJson } from '../../platform/json/reply-json.ts'
import type { Connection } from '../../../runtime/definitions/connections.ts'
import type { Member } from './members.ts'

/** Bytes of a message that an entity sends to its connections. */
export const connectionMessageBytesMax = 4_194_304
/** Those that the WebSocket protocol lets a server send. */
const closeCodes = [
  [1000, 1003],
  [1007, 1014],
  [3000, 4999],
] as const
const attempt = 'send to a connection'

export interface ConnectionOwner {
  secretOf(id: string): string | undefined
  attributesOf(id: string): Member['attributes']
  find(id: string): Member | undefined
  send(members: readonly Member[], message: unknown): void
  close(id: string, code: number, reason: string): void
}

export class RoomConnection implements Connection {
  readonly id: string
  readonly caller: string
  data: unknown
  readonly #owner: ConnectionOwner
  readonly #first: Member

  constructor(owner: ConnectionOwner, member: Member) {
    const { id, caller, data } = member
    this.#first = member
    this.#owner = owner
    this.id = id
    this.caller = caller
    this.data = copyData(data)
  }

  get roles(): readonly string[] {
    return [...((this.#owner.find(this.id) ?? this.#first).roles ?? [])]
  }

  get attributes(): Readonly<Record<string, unknown>> {
    const stored = this.#owner.find(this.id) ?? this.#first
    return copyData(stored.attributes ?? this.#owner.attributesOf(this.id) ?? {})
  }

  get secret(): string | undefined {
    return this.#owner.secretOf(this.id)
  }

  get isOnline(): boolean {
    return this.#owner.find(this.id)?.status === 'online'
  }

  send(message: unknown): void {
    const member = this.#owner.find(this.id)
    if (member?.status === 'online') this.#owner.send([member], message)
  }

  close(code: number = 1000, reason: string = ''): void {
    if (
      !(Number.isInteger(code) && closeCodes.some(([from, to]) => code >= from && code <= to)) ||
      typeof reason !== 'string'
    )
      throw new TypeError('close takes a code from 1000 to 1003, 1007 to 1014 or 3000 to 4999, and a text')
    this.#owner.close(this.id, code, reason.toWellFormed())
  }
}

/**
 * Exact JSON for Troupe's client. Another protocol gets text and bytes as they are, and anything else as plain JSON.
 * @throws {Fault} `payload-unencodable` `payload-too-large`
 */
export function encodeMessage(message: unknown, isRaw: boolean): string | Uint8Array {
  let data: string | Uint8Array
  try {
    data = isRaw ? rawForm(message) : JSON.stringify(toExactJson(message, isRef))
  } catch (error) {
    throw Fault.is(error) ? error : unencodable(attempt, error)
  }
  const bytes = Buffer.byteLength(data)
  if (bytes <= connectionMessageBytesMax) return data
  throw new Fault(
    'payload-too-large',
    `Cannot send ${bytes} bytes to a connection: ${connectionMessageBytesMax} are allowed`,
    { hint: 'Send the data in several messages.' },
  )
}

function rawForm(message: unknown): string | Uint8Array {
  if (typeof message === 'string') return message.toWellFormed()
  if (message instanceof ArrayBuffer) return new Uint8Array(message.slice())
  if (ArrayBuffer.isView(message))
    return new Uint8Array(message.buffer, message.byteOffset, message.byteLength).slice()
  return JSON.stringify(toReplyJson(message, attempt) ?? null)
}
