// Converts a reply to readable JSON for clients without the exact codec. The result is whole, or the conversion fails.
import { types } from 'node:util'
import { Fault } from '../../../runtime/faults/fault.ts'
import { describeUnsupported } from '../../../runtime/protocol/payload-kind.ts'
import { isRef } from '../../../runtime/messaging/ref.ts'
import { setOwn } from '../../../runtime/base/own-property.ts'
import { exactLevelsMax, unencodable } from '../../../transports/codec/exact-json.ts'
import type { Plain } from './plain.ts'

/**
 * JSON values stay as they are, and others become `$date` `$map` `$set` `$bytes` `$bigint` `$number` `$ref` `$fault`
 * `$error` or `$class`. Undefined is left out of objects and is null in arrays.
 * @throws {Fault} `payload-unencodable`
 */
export function toReplyJson(value: unknown, attempt: string = 'send the reply'): Plain | undefined {
  try {
    return value === undefined ? undefined : convert(value, 0)
  } catch (error) {
    throw unencodable(attempt, error)
  }
}

function convert(value: unknown, depth: number): Plain {
  if (typeof value === 'string' || typeof value === 'boolean') return value
  if (typeof value === 'number') {
    if (Object.is(value, -0)) return { $number: '-0' }
    return Number.isFinite(value) ? value : { $number: String(value) }
  }
  if (value === undefined || value === null) return null
  if (typeof value === 'bigint') return { $bigint: String(value) }
  if (typeof value !== 'object') throw new TypeError(`it contains ${describeUnsupported(value)}`)
  if (depth >= exactLevelsMax)
    throw new TypeError(`it is cyclic or nested deeper than ${exactLevelsMax} levels`)
  if (Array.isArray(value)) return Array.from(value, (member) => convert(member, depth + 1))
  const prototype: unknown = Object.getPrototypeOf(value)
  const isRecord = prototype === Object.prototype || prototype === null
  return isRecord ? withFields({}, value, depth) : convertInstance(value, depth)
}

function convertInstance(value: object, depth: number): Plain {
  if (isRef(value)) return { $ref: value.path }
  if (Fault.is(value)) return { $fault: convert(value.toJSON(), depth) }
  if (Error.isError(value)) return { $error: String(value) }
  if (types.isDate(value)) return { $date: Number.isNaN(value.getTime()) ? 'no date' : value.toISOString() }
  if (types.isMap(value)) return { $map: convert([...value], depth) }
  if (types.isSet(value)) return { $set: convert([...value], depth) }
  if (ArrayBuffer.isView(value))
    return bytes(new Uint8Array(value.buffer, value.byteOffset, value.byteLength))
  if (types.isAnyArrayBuffer(value)) return bytes(new Uint8Array(value))
  // Without public fields, its content is private or internal, as in a URL or a promise.
  if (Object.keys(value).length === 0) throw new TypeError(`it contains ${describeUnsupported(value)}`)
  return withFields(
    { $class: (value.constructor as { name: string } | undefined)?.name ?? 'object' },
    value,
    depth,
  )
}

function withFields(record: Record<string, Plain>, value: object, depth: number): Plain {
  for (const [key, member] of Object.entries(value))
    if (member !== undefined) setOwn(record, key, convert(member, depth + 1))
  return record
}

function bytes(view: Uint8Array): Plain {
  return { $bytes: view.byteLength, hex: Buffer.from(view).toString('hex') }
}
