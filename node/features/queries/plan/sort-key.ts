// Encodes index values as bytes whose order is the values' order, so that SQLite and PostgreSQL compare them alike.
import { fromHex } from '../../../../runtime/base/bytes/text-encodings.ts'

/** Characters of an indexed string that take part in ordering, ranges and prefixes. Equality uses all. */
export const orderedCharactersMax = 256

/** The first byte. A missing value has no bytes. `other` is for NaN and objects. */
export const tags = { boolean: 1, number: 2, bigint: 3, date: 4, string: 5, other: 6, list: 7 } as const
const typeNames = new Map<number, string>(Object.entries(tags).map(([name, tag]) => [tag, name]))

export const missingKey: Uint8Array = new Uint8Array(0)

export function sortKey(value: unknown): Uint8Array {
  if (value === undefined || value === null) return missingKey
  if (typeof value === 'string') return stringKey(value)
  if (typeof value === 'boolean') return Uint8Array.of(tags.boolean, Number(value))
  if (typeof value === 'number') return numberKey(tags.number, value)
  if (value instanceof Date) return numberKey(tags.date, value.getTime())
  if (isList(value)) return Uint8Array.of(tags.list)
  return typeof value === 'bigint' ? bigintKey(value) : Uint8Array.of(tags.other)
}

export function isComparable(key: Uint8Array): boolean {
  return key[0] !== tags.other && key[0] !== tags.list
}

/** The keys that `contains` finds in a field. */
export function itemKeys(value: unknown): Uint8Array[] {
  return isList(value) ? Array.from(value, sortKey).filter(isComparable) : []
}

function isList(value: unknown): value is Iterable<unknown> {
  return Array.isArray(value) || value instanceof Set
}

/** The first key after all that start with these bytes. */
export function keyAfterPrefix(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte !== 0xff)
  return Uint8Array.from(prefix.subarray(0, last + 1), (byte, index) => (index === last ? byte + 1 : byte))
}

/** The sign and length, and then the digits. Values beyond 1,016 bits equal nothing. */
function bigintKey(value: bigint): Uint8Array {
  const length = Math.ceil((value < 0n ? -value : value).toString(16).length / 2)
  if (length > 127) return Uint8Array.of(tags.other)
  const digits = BigInt.asUintN(length * 8, value)
    .toString(16)
    .padStart(length * 2, '0')
  return Uint8Array.of(tags.bigint, value < 0n ? 128 - length : 128 + length, ...fromHex(digits))
}

/** The type of a key's value, if it is a comparable one. */
export function typeOfKey(key: Uint8Array): string | undefined {
  return key[0] === tags.other ? undefined : typeNames.get(key[0] ?? 0)
}

/** The value of a key; undefined for a list, an object, NaN, or a string of which the key has only the start. */
export function valueOfKey(key: Uint8Array): string | number | bigint | boolean | Date | null | undefined {
  const [tag, first = 0] = key
  if (tag === undefined) return null
  if (tag === tags.boolean) return first === 1
  const bytes = Buffer.from(key.subarray(1))
  if (tag === tags.string)
    return bytes.length > 2 * orderedCharactersMax ? undefined : bytes.swap16().toString('utf16le')
  if (tag === tags.bigint)
    return BigInt(`0x${bytes.toString('hex', 1)}`) - (first < 128 ? 1n << BigInt(8 * (128 - first)) : 0n)
  if (!isComparable(key)) return undefined
  for (const [index, byte] of bytes.entries())
    bytes[index] = first < 0x80 ? ~byte : index === 0 ? byte ^ 0x80 : byte
  return tag === tags.date ? new Date(bytes.readDoubleBE()) : bytes.readDoubleBE()
}

function numberKey(tag: number, value: number): Uint8Array {
  if (Number.isNaN(value)) return Uint8Array.of(tags.other)
  const key = new Uint8Array(9)
  // Adding 0 turns -0 into 0.
  new DataView(key.buffer).setFloat64(1, value + 0)
  for (let index = 1; index < (value < 0 ? 9 : 2); index++)
    key[index] = (key[index] ?? 0) ^ (value < 0 ? 0xff : 0x80)
  key[0] = tag
  return key
}

/** UTF-16, which orders like JavaScript's `<`. A long string ends in a hash, because index entries are limited in size. */
function stringKey(text: string): Uint8Array {
  const length = Math.min(text.length, orderedCharactersMax)
  const isLong = text.length > length
  const key = new Uint8Array(1 + length * 2 + (isLong ? 32 : 0))
  key[0] = tags.string
  for (let index = 0; index < length; index++) {
    const unit = text.charCodeAt(index)
    key[1 + index * 2] = unit >> 8
    key[2 + index * 2] = unit
  }
  if (isLong)
    key.set(
      process.getBuiltinModule('node:crypto').hash('sha256', Buffer.from(text, 'utf16le'), 'buffer'),
      1 + length * 2,
    )
  return key
}
