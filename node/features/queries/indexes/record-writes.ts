// Derives index fields from the records that a check finds, so that other nodes need not wait for the index's rows.
import { indexFieldsOf, withTenantField } from '../../../../runtime/durable/state/index-fields.ts'
import { commitOf, Replay } from '../../../../runtime/durable/state/replay.ts'
import { decodeKey } from '../../../../runtime/contracts/entity-key.ts'
import { changesPerCheck, typeOf } from './entity-write.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { JournalRecord } from '../../../../runtime/contracts/journal.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { CheckResult, EntityWrite } from './entity-write.ts'

/** A larger record costs more to send and decode than its row costs to look up. */
export const decodedRecordBytes = 8_192

export interface ChangedRecord extends Pick<JournalRecord, 'id' | 'seq' | 'kind'> {
  /** Null if it was too large to send. */
  readonly body: Uint8Array | null
}

export interface RecordDecoder {
  readonly codec: CommitCodec
  definitionOf(type: string): ActorDefinition | undefined
}

/**
 * @param records in the order of their positions
 * @param options `keepsAll` reports an entity's earlier records too, because its newest may never be committed
 */
export function writesOf(
  records: readonly ChangedRecord[],
  decoder: RecordDecoder,
  { keepsAll = false } = {},
): CheckResult {
  const writes: EntityWrite[] = []
  const overflowed: string[] = []
  for (const [type, own] of Map.groupBy(records, ({ id }) => typeOf(id))) {
    if (own.length > changesPerCheck) {
      overflowed.push(type)
      continue
    }
    const newest = new Map<string, ChangedRecord>()
    for (const record of own)
      if (record.seq >= (newest.get(record.id)?.seq ?? 0)) newest.set(record.id, record)
    for (const record of keepsAll ? own : newest.values()) {
      const key = decodeKey(record.id.slice(type.length + 1))
      if (key !== undefined)
        writes.push({ path: record.id, seq: record.seq, fields: fieldsOf(record, key, decoder) })
    }
  }
  return { writes, overflowed }
}

export function fieldsOf(
  { id, seq, kind, body }: ChangedRecord,
  key: string,
  { codec, definitionOf }: RecordDecoder,
): EntityWrite['fields'] {
  const definition = definitionOf(typeOf(id))
  if (kind === 'end') return null
  if (definition?.spec.index === undefined || kind === 'snapshot') return undefined
  if (body === null || body.byteLength > decodedRecordBytes) return undefined
  const needsEarlierRecords = kind === 'commit' && seq > 1
  if (needsEarlierRecords && !definition.keepsState) return undefined
  try {
    const commit = commitOf(codec, { kind, seq, body })
    // Only a saved state makes the earlier records irrelevant.
    if (needsEarlierRecords && (commit.state === undefined || commit.events !== undefined)) return undefined
    const replay = new Replay({ definition, id, fresh: () => definition.spec.state?.(key) }, 'snapshot')
    replay.take({ kind, seq }, commit, true)
    return replay.check().hasData
      ? withTenantField(definition, id, indexFieldsOf(definition, replay.state))
      : null
  } catch {
    // The index meets the same error in its replay, and reports it.
    return undefined
  }
}
