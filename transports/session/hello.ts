// The first packet on a stream, which lets a session resume where its previous stream broke.
import { ByteReader } from '../../runtime/base/bytes/byte-reader.ts'
import { ByteWriter } from '../../runtime/base/bytes/byte-writer.ts'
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
  const writer = new ByteWriter()
  const field = (tag: number, bytes: Uint8Array): void =>
    void writer.uint16(tag).uint16(bytes.length).raw(bytes)
  field(tags.session, Buffer.from(hello.session))
  field(tags.end, Buffer.from(hello.end, 'hex'))
  if (hello.otherEnd !== undefined) field(tags.otherEnd, Buffer.from(hello.otherEnd, 'hex'))
  field(tags.generation, words([hello.generation]))
  field(tags.room, words(room))
  field(tags.greeting, hello.greeting)
  return controlPacket(kinds.hello, writer.done())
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
  const reader = new ByteReader(payload)
  while (reader.left > 0) {
    const tag = reader.uint16()
    const bytes = reader.raw(reader.uint16())
    if (!reader.isGood || fields.has(tag)) return undefined
    fields.set(tag, bytes)
  }
  return fields
}

function words(numbers: readonly number[]): Uint8Array {
  return numbers.reduce((writer, number) => writer.uint32(number), new ByteWriter()).done()
}

/** Ignores extra words from later versions. */
function wordsOf(bytes: Uint8Array | undefined, count: number): number[] | undefined {
  if (bytes === undefined || bytes.byteLength < count * 4) return undefined
  const reader = new ByteReader(bytes)
  return Array.from({ length: count }, () => reader.uint32())
}
