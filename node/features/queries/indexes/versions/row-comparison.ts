// Compares the rows of a table with what this release computes. A signature cannot show a changed constant or helper.
import { payloadDigest } from '../../../../../runtime/durable/keys/digest.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { itemsOf } from '../../plan/index-items.ts'
import { decodeFields, encodeFields } from '../row-data.ts'
import { computeFields, UnreplicatedError } from '../stored-states.ts'
import type { ActorDefinition } from '../../../../../runtime/definitions/definition.ts'
import type { CommitCodec } from '../../../../../runtime/contracts/commit.ts'
import type { IndexTable, StoredRow } from '../index-table.ts'
import type { ComputedFields, IndexStore } from '../stored-states.ts'

export interface Difference {
  readonly row: StoredRow
  readonly computed: ComputedFields
}

/**
 * A row that is older than its entity proves nothing, and neither does an entity that cannot be read.
 * @throws {Fault} those of the storage
 */
export async function findDifferences(
  store: IndexStore,
  definition: ActorDefinition,
  table: IndexTable,
  rows: readonly StoredRow[],
): Promise<Difference[]> {
  const current = rows.filter(({ dirty }) => dirty === 0)
  if (current.length === 0) return []
  // The digest of a row's items depends on the columns, which another node may have added.
  await table.loadFields()
  const entities = await computeFields(
    store,
    definition,
    current.map(({ id }) => id),
  )
  return current.flatMap((row, place) => {
    const computed = entities[place]
    return computed !== undefined && differs(store.durability.codec, table, row, computed)
      ? { row, computed }
      : []
  })
}

function differs(codec: CommitCodec, table: IndexTable, row: StoredRow, computed: ComputedFields): boolean {
  if ('error' in computed) return !Fault.is(computed.error) && !(computed.error instanceof UnreplicatedError)
  const { id, seq, fields } = computed
  if (seq !== row.seq) return false
  if (fields === null || row.data === null) return fields !== row.data
  try {
    if (itemsOf(table, fields).digest !== row.digest) return true
    const data = encodeFields(codec, id, fields)
    if (Buffer.compare(data, row.data) === 0) return false
    // Equal values can have other bytes, for example in a row that an earlier version of Troupe has written.
    return payloadDigest(decodeFields(codec, data)) !== payloadDigest(decodeFields(codec, row.data))
  } catch {
    // The build reports the value that cannot be stored.
    return true
  }
}
