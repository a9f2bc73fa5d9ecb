// Compares the rows of a table with what this release computes. A signature cannot show a changed constant or helper.
import { payloadDigest } from '../../../../../runtime/durable/keys/digest.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { itemsOf } from '../../plan/index-items.ts'
import { decodeFields, encodeFields, hasSameBytes, isIntactRow, withoutFields } from '../row-data.ts'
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
 * A row that is older than its entity proves nothing, and neither does an entity that cannot be read, a damaged row,
 * or one whose values may vary with the time.
 * @param isOtherShape the table may have other fields, so only the common ones are compared
 * @throws {Fault} those of the storage
 */
export async function findDifferences(
  store: IndexStore,
  definition: ActorDefinition,
  table: IndexTable,
  rows: readonly StoredRow[],
  { isOtherShape = false } = {},
): Promise<Difference[]> {
  const current = rows.filter((row) => row.dirty === 0 && isIntactRow(row))
  if (current.length === 0) return []
  // The digest of a row's items depends on the columns, which another node may have added.
  await table.loadFields()
  const entities = await computeFields(
    store,
    definition,
    current.map(({ id }) => id),
    { findsVariable: true },
  )
  return current.flatMap((row, place) => {
    const computed = entities[place]
    return computed !== undefined &&
      differs(store.durability.codec, isOtherShape ? undefined : table, row, computed)
      ? { row, computed }
      : []
  })
}

/** @param table undefined if it may have other fields */
function differs(
  codec: CommitCodec,
  table: IndexTable | undefined,
  row: StoredRow,
  computed: ComputedFields,
): boolean {
  // A release that adds a field may fail for some entities, for which the previous table still answers.
  if ('error' in computed)
    return table !== undefined && !Fault.is(computed.error) && !(computed.error instanceof UnreplicatedError)
  const { id, seq, fields } = computed
  if (seq !== row.seq || computed.mayVary === true) return false
  if (fields === null || row.data === null) return fields !== row.data
  try {
    if (table !== undefined && itemsOf(table, fields).digest !== row.digest) return true
    const data = encodeFields(codec, id, fields)
    if (hasSameBytes(data, row.data)) return false
    const [now, stored] = [decodeFields(codec, data), decodeFields(codec, row.data)]
    const others = new Set(Object.keys(now)).symmetricDifference(new Set(Object.keys(stored)))
    const ignored = table === undefined ? [...others] : []
    // Equal values can have other bytes, for example in a row that an earlier version of Troupe has written.
    return payloadDigest(withoutFields(now, ignored)) !== payloadDigest(withoutFields(stored, ignored))
  } catch {
    // The build reports the value that cannot be stored.
    return table !== undefined
  }
}
