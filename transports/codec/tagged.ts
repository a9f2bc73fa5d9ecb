// Represents special values (maps, dates, binary data, refs) as a tag and a plain value.

/** The numbers are part of the encoding: add new ones, never change existing ones. */
export const tags = {
  /** Alternating keys and values. */
  map: 1,
  /** A list of members. */
  set: 2,
  /** Milliseconds, NaN for an invalid one. */
  date: 3,
  /** Hexadecimal, with a sign: beyond 64 bits. */
  bigint: 4,
  /** Has no value. */
  minusZero: 5,
  /** A string that starts with a byte order mark, prefixed with one character so that decoders do not strip it. */
  text: 6,
  /** Alternating keys and values, for an object with too many keys or with keys that msgpackr cannot preserve. */
  record: 7,
  /** A `FaultRecord`. */
  fault: 8,
  /** An actor path. */
  ref: 9,
} as const

/** Binary types. The tag is `firstBytesTag` plus the index. */
export const bytesKinds = [
  'ArrayBuffer',
  'Buffer',
  'DataView',
  'Int8Array',
  'Uint8Array',
  'Uint8ClampedArray',
  'Int16Array',
  'Uint16Array',
  'Int32Array',
  'Uint32Array',
  'Float16Array',
  'Float32Array',
  'Float64Array',
  'BigInt64Array',
  'BigUint64Array',
] as const
export type BytesKind = (typeof bytesKinds)[number]

/** Tags from here on are kinds of bytes; below are those of `tags`. */
export const firstBytesTag = 16

/** The binary data of a tagged value, owned exclusively by the payload. */
export interface Bytes {
  buffer: ArrayBuffer
  readonly offset: number
  readonly size: number
  /** Whether the buffer is sent as an attachment. */
  readonly isAttached: boolean
}

/** The only class registered with msgpackr. Internal to the codec. */
export class Tagged {
  readonly tag: number
  /** A plain value, another `Tagged`, or `Bytes`. */
  readonly value: unknown

  constructor(tag: number, value: unknown) {
    this.tag = tag
    this.value = value
  }
}

/** Keys that the fast decoders refuse. A record that has one travels as a tagged list of entries instead. */
export function isForbiddenKey(key: string): boolean {
  return key === '__proto__' || key === 'constructor' || key === 'prototype'
}
