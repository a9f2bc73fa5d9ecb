// Restores the original value from a tag and its encoded value.
import { unusedKey } from '../../runtime/messaging/ref-keys.ts'
import { isRecordedKind } from '../../runtime/faults/fault-source.ts'
import { isTextMark } from '../../runtime/faults/text-mark.ts'
import type { Thrown } from '../../runtime/faults/thrown.ts'
import { setOwn } from '../../runtime/base/own-property.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { isPath } from '../../runtime/contracts/path.ts'
import { bytesKinds, firstBytesTag, tags } from './tagged.ts'
import type { FaultRecord } from '../../runtime/faults/fault.ts'
import type { BytesKind } from './tagged.ts'

/** The context needed to decode a body. */
export interface DecodeContext {
  readonly attachments: readonly ArrayBuffer[]
  readonly refAt: (path: string) => unknown
}

const tagCount = firstBytesTag + bytesKinds.length

export function isTag(tag: number): boolean {
  return (tag >= tags.map && tag <= tags.ref) || (tag >= firstBytesTag && tag < tagCount)
}

/** Decodes one tagged value whose members are already decoded. @throws {Error} if the value does not match the tag */
export function decodeTagged(tagged: unknown, context: DecodeContext): unknown {
  if (!Array.isArray(tagged) || tagged.length !== 2) throw new Error('a tag must have exactly one value')
  const [tag, value] = tagged as [unknown, unknown]
  if (typeof tag !== 'number') throw new Error('a tag must be a number')
  if (tag >= firstBytesTag) return decodeBytes(bytesKinds[tag - firstBytesTag], value, context)
  switch (tag) {
    case tags.map:
      return decodeMap(listOf(value))
    case tags.set:
      return new Set(listOf(value))
    case tags.record:
      return decodeRecord(listOf(value))
    case tags.minusZero:
      return -0
    case tags.date:
      if (typeof value !== 'number') throw new Error('a date must be a number')
      return new Date(value)
    case tags.fault:
      return Fault.from(faultRecord(value))
    default:
      return decodeText(tag, value, context)
  }
}

function decodeText(tag: number, value: unknown, context: DecodeContext): unknown {
  if (typeof value !== 'string') throw new Error('this tag requires a string')
  if (tag === tags.text) return value.slice(1)
  if (tag === tags.ref && isPath(value)) return context.refAt(value)
  if (tag === tags.bigint && /^-?[\da-f]+$/.test(value)) {
    return value.startsWith('-') ? -BigInt(`0x${value.slice(1)}`) : BigInt(`0x${value}`)
  }
  throw new Error('unknown tag or invalid string value')
}

function decodeMap(row: readonly unknown[]): Map<unknown, unknown> {
  if (row.length % 2 !== 0) throw new Error('a map has a key without a value')
  const map = new Map<unknown, unknown>()
  for (let index = 0; index < row.length; index += 2) map.set(unusedKey(map, row[index]), row[index + 1])
  return map
}

function decodeRecord(row: readonly unknown[]): Record<string, unknown> {
  if (row.length % 2 !== 0) throw new Error('a record has a key without a value')
  const record: Record<string, unknown> = {}
  for (let index = 0; index < row.length; index += 2) {
    const key = row[index]
    if (typeof key !== 'string') throw new Error('invalid record key')
    setOwn(record, key, row[index + 1])
  }
  return record
}

function decodeBytes(kind: BytesKind | undefined, value: unknown, context: DecodeContext): unknown {
  if (kind === undefined) throw new Error('unknown tag')
  if (value instanceof Uint8Array) return viewOf(kind, value.slice().buffer, 0, value.byteLength)
  const [index, offset, size] = listOf(value)
  const buffer = context.attachments[Number(index)]
  if (buffer === undefined || typeof offset !== 'number' || typeof size !== 'number') {
    throw new Error('no such attachment')
  }
  return viewOf(kind, buffer, offset, size)
}

function viewOf(kind: BytesKind, buffer: ArrayBuffer, offset: number, size: number): unknown {
  switch (kind) {
    case 'ArrayBuffer':
      return offset === 0 && size === buffer.byteLength ? buffer : buffer.slice(offset, offset + size)
    case 'Buffer':
      return Buffer.from(buffer, offset, size)
    case 'DataView':
      return new DataView(buffer, offset, size)
    default: {
      const View = globalThis[kind]
      if (size % View.BYTES_PER_ELEMENT !== 0)
        throw new Error('the byte length is not a multiple of the element size')
      return new View(buffer, offset, size / View.BYTES_PER_ELEMENT)
    }
  }
}

function listOf(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw new Error('this tag requires a list')
  return value
}

function faultRecord(value: unknown): FaultRecord {
  const { code, message, hint, outcome, details, cause, kind, textMark } = recordOf(value)
  if (typeof code !== 'string' || typeof message !== 'string' || typeof hint !== 'string') {
    throw new Error('a fault must have a code, a message and a hint')
  }
  return {
    code,
    message,
    hint,
    ...(outcome === 'unknown' ? { outcome } : {}),
    ...(isRecordedKind(kind) ? { kind } : {}),
    ...(isTextMark(textMark) ? { textMark } : {}),
    // Fault.from accepts any record as details.
    ...(details === undefined ? {} : { details: recordOf(details) as NonNullable<FaultRecord['details']> }),
    ...(cause === undefined ? {} : { cause: thrownOf(recordOf(cause)) }),
  }
}

function thrownOf({ code, name, message }: Record<string, unknown>): Thrown {
  if (typeof name !== 'string' || typeof message !== 'string')
    throw new Error('a cause must have a name and a message')
  return typeof code === 'string' || typeof code === 'number' ? { name, message, code } : { name, message }
}

function recordOf(value: unknown): Record<string, unknown> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new Error('expected a record')
  return { ...value }
}
