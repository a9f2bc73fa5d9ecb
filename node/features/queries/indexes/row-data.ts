// The column `data` of an index's row: the fields that a query returns.
// It is a commit with one event, whose name is a checksum of the row's path and fields. Earlier releases left it empty.
import { crc32 } from 'node:zlib'
import { rowFields } from '../../../../runtime/durable/state/index-fields.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'

/** The header of a string of this length differs from `emptyName` in three bits. */
const checksumLength = 7
/** MessagePack's header of the empty string. */
const emptyName = 0xa0
/** A byte of flags, and the headers of the commit, of its events, of the event and of its name. */
const head = Uint8Array.of(0, 0x91, 0x91, 0x93, emptyName + checksumLength)
const nameAt = head.length - 1

/** @throws {Fault} those of the codec */
export function encodeFields(codec: CommitCodec, id: string, fields: IndexFields): Uint8Array {
  return encodeWithWords(codec, id, rowFields(fields) ?? {})
}

/** Keeps the words for searches, which a table needs but no query returns. @throws {Fault} those of the codec */
export function encodeWithWords(codec: CommitCodec, id: string, fields: IndexFields): Uint8Array {
  const data = new Uint8Array(
    codec.encode({ events: [[' '.repeat(checksumLength), fields, 0]] }, `index "${id}"`),
  )
  data.set(checksumOf(id, data), nameAt + 1)
  return data
}

/** False if the row's bytes have changed since it was written. */
export function isIntactRow({
  id,
  data,
}: {
  readonly id: string
  readonly data: Uint8Array | null
}): boolean {
  if (data === null || data[nameAt] === emptyName) return true
  const stored = data.subarray(0, nameAt + 1 + checksumLength)
  return Buffer.concat([head, checksumOf(id, data)]).equals(stored)
}

/** Compares the encoded fields, whether or not the rows have a checksum. */
export function hasSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(fieldBytes(a), fieldBytes(b)) === 0
}

function fieldBytes(data: Uint8Array): Uint8Array {
  return data.subarray(nameAt + 1 + (data[nameAt] === emptyName ? 0 : checksumLength))
}

function checksumOf(id: string, data: Uint8Array): Buffer {
  return Buffer.from(crc32(fieldBytes(data), crc32(id)).toString(36).padStart(checksumLength, '0'))
}

export function decodeFields(codec: CommitCodec, data: Uint8Array): IndexFields {
  return codec.decode(data).events?.[0]?.[1] as IndexFields
}

export function withoutFields(fields: IndexFields | null, names: readonly string[]): IndexFields | null {
  if (fields === null || names.length === 0) return fields
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)))
}
