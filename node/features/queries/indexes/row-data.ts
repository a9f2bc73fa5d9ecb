// The column `data` of an index's row: the fields that a query returns.
import { rowFields } from '../../../../runtime/durable/state/index-fields.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'

/** @throws {Fault} those of the codec */
export function encodeFields(codec: CommitCodec, id: string, fields: IndexFields): Uint8Array {
  return encodeWithWords(codec, id, rowFields(fields) ?? {})
}

/** Keeps the words for searches, which a table needs but no query returns. @throws {Fault} those of the codec */
export function encodeWithWords(codec: CommitCodec, id: string, fields: IndexFields): Uint8Array {
  return new Uint8Array(codec.encode({ events: [['', fields, 0]] }, `index "${id}"`))
}

export function decodeFields(codec: CommitCodec, data: Uint8Array): IndexFields {
  return codec.decode(data).events?.[0]?.[1] as IndexFields
}

export function withoutFields(fields: IndexFields | null, names: readonly string[]): IndexFields | null {
  if (fields === null || names.length === 0) return fields
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)))
}
