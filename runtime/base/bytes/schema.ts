// Binary schema combinators. Encoding and decoding apply the same validation, so every encoded value can be decoded.
import { ByteReader } from './byte-reader.ts'
import { ByteWriter } from './byte-writer.ts'

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

export interface BinarySchema<T> {
  /** @throws {Error} if the value is invalid */
  write(out: ByteWriter, value: T): void
  /**
   * @throws {Error} if the bytes are invalid. Truncation is flagged on the reader, and the result is then
   * meaningless.
   */
  read(from: ByteReader): T
}

/** Encodes a value with a format version prefix. @throws {Error} if it is invalid */
export function toBytes<T>(schema: BinarySchema<T>, version: number, value: T): Uint8Array {
  const out = new ByteWriter()
  out.number(version)
  schema.write(out, value)
  return out.done()
}

/** @throws {Error} unless the bytes are exactly one valid value */
export function fromBytes<T>(schema: BinarySchema<T>, version: number, body: Uint8Array): T {
  const reader = new ByteReader(body)
  const theirs = reader.number()
  if (theirs !== version) throw new Error(`it has format ${theirs}, not ${version}`)
  const value = schema.read(reader)
  if (!reader.isGood) throw new Error('it is truncated or has an invalid number')
  if (reader.left > 0) throw new Error(`it has ${reader.left} trailing bytes`)
  return value
}

/** An integer from 0 to `max`. */
export function uint(max: number = Number.MAX_SAFE_INTEGER): BinarySchema<number> {
  const checked = (value: number): number => {
    if (!Number.isSafeInteger(value) || value < 0 || value > max)
      throw new Error(`${value} is not an integer from 0 to ${max}`)
    return value
  }
  return {
    write: (out, value) => void out.number(checked(value)),
    read: (from) => checked(from.number()),
  }
}

/** A float that satisfies a predicate. */
export function number(isValid: (value: number) => boolean, what: string): BinarySchema<number> {
  const checked = (value: number): number => {
    if (!isValid(value) || Object.is(value, -0)) throw new Error(`${value} is not ${what}`)
    return value
  }
  return {
    write: (out, value) => void out.float(checked(value)),
    read: (from) => checked(from.float()),
  }
}

/** An ASCII string that satisfies a predicate. */
export function ascii(
  bytesMax: number,
  isValid: (value: string) => boolean,
  what: string,
): BinarySchema<string> {
  const checked = (value: string): string => {
    if (value.length > bytesMax || !isValid(value)) throw new Error(`it is not ${what}`)
    return value
  }
  return {
    write: (out, value) => void out.ascii(checked(value)),
    read: (from) => checked(from.ascii(bytesMax)),
  }
}

/** A well-formed UTF-8 string. */
export function text(bytesMax: number): BinarySchema<string> {
  return {
    write(out, value) {
      const encoded = new TextEncoder().encode(value)
      if (encoded.byteLength > bytesMax || !value.isWellFormed())
        throw new Error(`it is not a string of at most ${bytesMax} bytes`)
      out.bytes(encoded)
    },
    read: (from) => utf8.decode(from.bytes(bytesMax)),
  }
}

export function bytes(bytesMax: number): BinarySchema<Uint8Array> {
  return {
    write(out, value) {
      if (value.byteLength > bytesMax)
        throw new Error(`${value.byteLength} bytes where ${bytesMax} are allowed`)
      out.bytes(value)
    },
    // Copy: the input may be valid only during this call.
    read: (from) => from.bytes(bytesMax).slice(),
  }
}

/** A string enum, encoded by index. */
export function enumOf<W extends string>(...words: readonly W[]): BinarySchema<W> {
  return {
    write(out, value) {
      const index = words.indexOf(value)
      if (index < 0) throw new Error(`it is none of ${words.join(', ')}`)
      out.number(index)
    },
    read(from) {
      const found = words[from.number()]
      if (found === undefined) throw new Error(`it is none of ${words.join(', ')}`)
      return found
    },
  }
}

export const flag: BinarySchema<boolean> = {
  write: (out, value) => void out.number(value ? 1 : 0),
  read(from) {
    const value = from.number()
    if (value > 1) throw new Error(`${value} is not a boolean`)
    return value === 1
  },
}

/** A constant, which takes no bytes. */
export function constant<T>(value: T): BinarySchema<T> {
  return { write: () => undefined, read: () => value }
}

/** An optional value. */
export function optional<T>(schema: BinarySchema<T>): BinarySchema<T | undefined> {
  return {
    write(out, value) {
      flag.write(out, value !== undefined)
      if (value !== undefined) schema.write(out, value)
    },
    read: (from) => (flag.read(from) ? schema.read(from) : undefined),
  }
}

/** @param max the maximum length */
export function list<T>(schema: BinarySchema<T>, max: number): BinarySchema<readonly T[]> {
  const checked = (length: number): number => {
    if (length > max) throw new Error(`${length} where ${max} are allowed`)
    return length
  }
  return {
    write(out, values) {
      out.number(checked(values.length))
      for (const value of values) schema.write(out, value)
    },
    read(from) {
      const length = checked(from.number())
      const values: T[] = []
      // Do not preallocate: the length is untrusted.
      for (let index = 0; index < length && from.isGood; index++) values.push(schema.read(from))
      return values
    },
  }
}

/** A schema per property; those of optional properties accept `undefined`. */
export type Fields<T> = {
  readonly [K in keyof T]-?: {} extends Pick<T, K> ? BinarySchema<T[K] | undefined> : BinarySchema<T[K]>
}

export function record<T extends object>(fields: Fields<T>): BinarySchema<T> {
  // `Fields<T>` guarantees that each schema matches its property.
  const schemas = Object.entries(fields) as [keyof T & string, BinarySchema<unknown>][]
  return {
    write(out, value) {
      let at = ''
      try {
        for (const [name, schema] of schemas) {
          at = name
          schema.write(out, value[name])
        }
      } catch (error) {
        throw under(at, error)
      }
    },
    read(from) {
      const value: Partial<Record<keyof T, unknown>> = {}
      let at = ''
      try {
        for (const [name, schema] of schemas) {
          at = name
          const member = schema.read(from)
          if (member !== undefined) value[name] = member
        }
      } catch (error) {
        throw under(at, error)
      }
      // Each property was validated by its schema.
      return value as T
    },
  }
}

/** A union discriminated by `type`. Numeric tags must never be reused. */
export function variants<T extends { readonly type: string }>(table: {
  readonly [K in T['type']]: readonly [number: number, shape: BinarySchema<Extract<T, { readonly type: K }>>]
}): BinarySchema<T> {
  const byType = new Map<string, readonly [number, BinarySchema<T>]>(Object.entries(table))
  const byNumber = new Map(byType.values())
  return {
    write(out, value) {
      const entry = byType.get(value.type)
      if (entry === undefined) throw new Error(`type "${value.type}" is unknown`)
      out.number(entry[0])
      entry[1].write(out, value)
    },
    read(from) {
      const kind = from.number()
      const schema = byNumber.get(kind)
      if (schema === undefined) throw new Error(`kind ${kind} is unknown`)
      return schema.read(from)
    },
  }
}

function under(name: string, error: unknown): Error {
  return new Error(`${name}: ${error instanceof Error ? error.message : 'it threw'}`, { cause: error })
}
