// The codec's fast path: checks in one pass, without copying, that a payload is plain data that round-trips unchanged.
import { types } from 'node:util'
import { payloadDepthMax } from '../../runtime/protocol/payload.ts'
import { isForbiddenKey } from './tagged.ts'

/** Size limit of the fast path. Each value counts as at least 9 bytes, so this also enforces the limit on values. */
export const plainBytesMax = 8_000_000
/** Objects with more keys are treated as dictionaries, for which msgpackr's records are inefficient. */
export const recordKeysMax = 64
/** Capacity of the cache of valid keys, and the longest key it holds. */
const soundKeysMax = 1_024
const soundKeyMax = 64
/** Key positions cached from the previous payload. */
const placesMax = 256
/** Shorter strings never reach the decoder that strips byte order marks. */
const markedMin = 16

const { isProxy } = types
const byteOrderMark = 0xfeff
const recordPrototype: unknown = Object.prototype
const listPrototype: unknown = Array.prototype

/**
 * Returns an upper bound on the size of a plain payload, or -1 if it needs the slow path. Unlike strict mode, it
 * does not detect accessors (they run and may throw), named properties of arrays, or non-enumerable and symbol
 * properties (checking those would double the cost).
 */
export function plainBytes(value: unknown): number {
  place = 0
  return bytesOf(value, 0)
}

/** A deep copy of a value that `plainBytes` has accepted. It equals what encoding and decoding would give. */
export function copyPlain(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  // A list may have a property named `map` or `constructor`, and a spread would copy an object's symbols.
  if (Array.isArray(value)) {
    const list: unknown[] = []
    for (let index = 0; index < value.length; index++) list.push(copyPlain(value[index]))
    return list
  }
  const record: Record<string, unknown> = {}
  for (const key in value) record[key] = copyPlain((value as Record<string, unknown>)[key])
  return record
}

/** Undefined if the value needs the codec, which also reports a getter that throws. */
export function copyIfPlain(value: unknown): object | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  try {
    return plainBytes(value) < 0 ? undefined : (copyPlain(value) as object)
  } catch {
    return undefined
  }
}

/** The previous payload's keys in visit order. The next payload usually has the same ones. */
const previousKeys: string[] = []
/** Keys visited so far in this payload. */
let place = 0

// V8 compiles `typeof x === '…'` to a type check, but a `switch` on `typeof` to a call and string comparisons.
function bytesOf(value: unknown, depth: number): number {
  if (typeof value === 'string') return textBytes(value)
  // The codec would lose the sign of -0.
  if (typeof value === 'number') return value === 0 && 1 / value < 0 ? -1 : 9
  if (typeof value === 'object') return value === null ? 9 : containerBytes(value, depth + 1)
  if (typeof value === 'boolean' || value === undefined) return 9
  const isInt64 =
    typeof value === 'bigint' && value < 0x8000_0000_0000_0000 && value >= -0x8000_0000_0000_0000
  return isInt64 ? 9 : -1
}

/** A cheap filter, because each `isWellFormed` is a call into V8's runtime. */
const surrogate = /[\uD800-\uDFFF]/

function textBytes(text: string): number {
  const { length } = text
  if (surrogate.test(text) && !text.isWellFormed()) return -1
  if (length >= markedMin && text.charCodeAt(0) === byteOrderMark) return -1
  return 9 + length * 3
}

function containerBytes(value: object, depth: number): number {
  if (depth > payloadDepthMax || isProxy(value)) return -1
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype === recordPrototype || prototype === null) return recordBytes(value, depth)
  return prototype === listPrototype && Array.isArray(value) ? listBytes(value, depth) : -1
}

function recordBytes(record: object, depth: number): number {
  let bytes = 9
  let keys = 0
  for (const key in record) {
    // The cast below is safe: the key comes from this record.
    if (previousKeys[place] !== key && !isValidKey(key)) return -1
    place++
    const member = bytesOf((record as Record<string, unknown>)[key], depth)
    keys++
    if (member < 0 || keys > recordKeysMax) return -1
    bytes += member + 9 + key.length * 3
    if (bytes > plainBytesMax) return -1
  }
  return bytes
}

function listBytes(list: readonly unknown[], depth: number): number {
  const { length } = list
  let bytes = 9
  for (let index = 0; index < length; index++) {
    const member = list[index]
    if (member === undefined && !Object.hasOwn(list, index)) return -1
    const memberBytes = bytesOf(member, depth)
    bytes += memberBytes
    if (memberBytes < 0 || bytes > plainBytesMax) return -1
  }
  return bytes
}

/** Keys repeat, and a lookup is cheaper than validation. */
const validKeys = new Set<string>()

function isValidKey(key: string): boolean {
  if (!validKeys.has(key) && !validateAndCacheKey(key)) return false
  if (place < placesMax) previousKeys[place] = key
  return true
}

function validateAndCacheKey(key: string): boolean {
  // msgpackr reserves `__keys__` and would corrupt a record with that key.
  if (key === '__keys__' || isForbiddenKey(key) || textBytes(key) < 0) return false
  if (validKeys.size >= soundKeysMax) validKeys.clear()
  if (key.length <= soundKeyMax) validKeys.add(key)
  return true
}
