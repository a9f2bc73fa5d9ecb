// The first packet on a stream, which lets a session resume where its previous stream broke.
import { kinds, controlPacket, controlPacketBytesMax } from './packet.ts'

/** Size limit of the application's greeting. */
export const greetingBytesMax = 2_048
/** Size limit of a session id. */
export const sessionIdBytesMax = 256

/** A lane's flow-control window: the records and bytes allowed in flight. */
export interface LaneWindow {
  readonly records: number
  readonly bytes: number
}

export interface Hello {
  /** The same on both sides. */
  readonly session: string
  /** 16 random hex digits that distinguish this endpoint from one with the same session id in an earlier process. */
  readonly end: string
  /** The peer's endpoint id, if known. */
  readonly otherEnd: string | undefined
  /** Increases with each stream of the session; the newest wins. */
  readonly generation: number
  /** This side's receive windows. */
  readonly room: { readonly signals: LaneWindow; readonly messages: LaneWindow }
  /** Opaque application data. */
  readonly greeting: Uint8Array
}

const tags = { session: 1, end: 2, otherEnd: 3, generation: 4, room: 5, greeting: 6 } as const

/** Encodes a hello packet. */
export function encodeHello(hello: Hello): Uint8Array {
  const room = [hello.room.signals, hello.room.messages].flatMap(({ records, bytes }) => [records, bytes])
  const fields = [
    field(tags.session, new TextEncoder().encode(hello.session)),
    field(tags.end, bytesOf(hello.end)),
    ...(hello.otherEnd === undefined ? [] : [field(tags.otherEnd, bytesOf(hello.otherEnd))]),
    field(tags.generation, words([hello.generation])),
    field(tags.room, words(room)),
    field(tags.greeting, hello.greeting),
  ]
  return controlPacket(kinds.hello, joined(fields))
}

/** Returns undefined if malformed. Ignores fields with unknown tags. */
export function decodeHello(payload: Uint8Array): Hello | undefined {
  const fields = fieldsOf(payload)
  const session = fields?.get(tags.session)
  const end = fields?.get(tags.end)
  const otherEnd = fields?.get(tags.otherEnd)
  const generation = wordsOf(fields?.get(tags.generation), 1)
  const room = wordsOf(fields?.get(tags.room), 4)
  const greeting = fields?.get(tags.greeting) ?? new Uint8Array(0)
  if (session === undefined || session.byteLength > sessionIdBytesMax) return undefined
  if (end?.byteLength !== 8 || (otherEnd !== undefined && otherEnd.byteLength !== 8)) return undefined
  if (generation === undefined || room === undefined || greeting.byteLength > greetingBytesMax)
    return undefined
  return {
    session: new TextDecoder().decode(session),
    end: Buffer.from(end).toString('hex'),
    otherEnd: otherEnd === undefined ? undefined : Buffer.from(otherEnd).toString('hex'),
    generation: generation[0] ?? 0,
    room: {
      signals: { records: room[0] ?? 0, bytes: room[1] ?? 0 },
      messages: { records: room[2] ?? 0, bytes: room[3] ?? 0 },
    },
    // Copy: the stream's buffer is valid only during the callback.
    greeting: greeting.slice(),
  }
}

/** Returns undefined for a truncated or duplicate field. */
function fieldsOf(payload: Uint8Array): Map<number, Uint8Array> | undefined {
  const fields = new Map<number, Uint8Array>()
  if (payload.byteLength > controlPacketBytesMax) return undefined
  const view = new DataView(payload.buffer, payload.byteOffset, payload.byteLength)
  let at = 0
  while (at + 4 <= payload.byteLength) {
    const tag = view.getUint16(at, true)
    const length = view.getUint16(at + 2, true)
    if (at + 4 + length > payload.byteLength || fields.has(tag)) return undefined
    fields.set(tag, payload.subarray(at + 4, at + 4 + length))
    at += 4 + length
  }
  return at === payload.byteLength ? fields : undefined
}

function field(tag: number, bytes: Uint8Array): Uint8Array {
  const head = new Uint8Array(4)
  const view = new DataView(head.buffer)
  view.setUint16(0, tag, true)
  view.setUint16(2, bytes.byteLength, true)
  return joined([head, bytes])
}

function words(numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(numbers.length * 4)
  const view = new DataView(bytes.buffer)
  for (const [index, number] of numbers.entries()) view.setUint32(index * 4, number, true)
  return bytes
}

/** Ignores extra words from later versions. */
function wordsOf(bytes: Uint8Array | undefined, count: number): number[] | undefined {
  if (bytes === undefined || bytes.byteLength < count * 4) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  return Array.from({ length: count }, (_, index) => view.getUint32(index * 4, true))
}

function bytesOf(hex: string): Uint8Array {
  return Buffer.from(hex, 'hex')
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  return new Uint8Array(Buffer.concat(parts))
}
