// Key encoding of the index. See docs/internals/journal-format.md.
import type { WakeTime } from '../../../runtime/contracts/journal.ts'

/** Numbers are big-endian, so byte order equals numeric order. */
const numberBytes = 8

/** The first byte of a key gives its type. */
const kinds = { checkpoint: 0, head: 1, page: 2, whole: 3, tag: 4, wake: 5 } as const

export const checkpointKey: Uint8Array = Buffer.from([kinds.checkpoint])

/** A full state is either a sequenced record or a snapshot beside the commits. */
export type WholeKind = 'whole' | 'snapshot'

export function headKey(id: string): Uint8Array {
  return textKey(kinds.head, id, 0)
}

/** Range of the heads after `id`. */
export function headsAfter(id: string | undefined): { readonly gt: Uint8Array; readonly lt: Uint8Array } {
  return { gt: id === undefined ? Buffer.from([kinds.head]) : headKey(id), lt: Buffer.from([kinds.head + 1]) }
}

export function headId(key: Uint8Array): string {
  return asBuffer(key).toString('utf8', 1)
}

/** Pages are keyed by their first sequence number. */
export function pageKey(id: string, firstSeq: number): Uint8Array {
  const key = textKey(kinds.page, id, numberBytes + 1)
  writeNumber(key, firstSeq, key.length - numberBytes)
  return key
}

export function wholeKey(id: string, seq: number, kind: WholeKind): Uint8Array {
  const key = textKey(kinds.whole, id, numberBytes + 2)
  writeNumber(key, seq, key.length - numberBytes - 1)
  key[key.length - 1] = kind === 'snapshot' ? 1 : 0
  return key
}

export function pageSeq(key: Uint8Array): number {
  return readNumber(key, key.length - numberBytes)
}

export function wholeSeq(key: Uint8Array): number {
  return readNumber(key, key.length - numberBytes - 1)
}

export function wholeKind(key: Uint8Array): WholeKind {
  return key.at(-1) === 1 ? 'snapshot' : 'whole'
}

export function tagKey(tag: string, position: number): Uint8Array {
  const key = textKey(kinds.tag, tag, numberBytes + 1)
  writeNumber(key, position, key.length - numberBytes)
  return key
}

export function tagPosition(key: Uint8Array): number {
  return readNumber(key, key.length - numberBytes)
}

/** Sorts by wake time: non-negative big-endian doubles sort bytewise. */
export function wakeKey(wakeMs: number, id: string): Uint8Array {
  const key = Buffer.allocUnsafe(1 + numberBytes + Buffer.byteLength(id))
  key[0] = kinds.wake
  key.writeDoubleBE(Math.max(0, wakeMs) + 0, 1)
  key.write(id, 1 + numberBytes)
  return key
}

/** Range of the wake times up to `untilMs`. */
export function wakesUntil(
  untilMs: number,
  after?: WakeTime,
): { readonly gte: Uint8Array; readonly lt: Uint8Array } {
  const lt = Buffer.alloc(1 + numberBytes + 1, 0xff)
  lt[0] = kinds.wake
  lt.writeDoubleBE(Math.max(0, untilMs) + 0, 1)
  const gte = after === undefined ? Buffer.from([kinds.wake]) : wakeKey(after.wakeMs, `${after.id}\0`)
  return { gte, lt }
}

export function wakeOf(key: Uint8Array): WakeTime {
  const bytes = asBuffer(key)
  return { id: bytes.toString('utf8', 1 + numberBytes), wakeMs: bytes.readDoubleBE(1) }
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Type byte, text, and `room` spare bytes that start with a NUL separator. Texts never contain NUL. */
function textKey(kind: number, text: string, room: number): Buffer {
  const bytes = Buffer.byteLength(text)
  const key = Buffer.allocUnsafe(1 + bytes + room)
  key[0] = kind
  key.write(text, 1)
  if (room > 0) key[1 + bytes] = 0
  return key
}

function writeNumber(key: Buffer, value: number, offset: number): void {
  key.writeUInt32BE(Math.floor(value / 0x1_0000_0000), offset)
  key.writeUInt32BE(value % 0x1_0000_0000, offset + 4)
}

function readNumber(key: Uint8Array, offset: number): number {
  const bytes = asBuffer(key)
  return bytes.readUInt32BE(offset) * 0x1_0000_0000 + bytes.readUInt32BE(offset + 4)
}
