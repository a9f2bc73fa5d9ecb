// Turns the records of a replaced cluster key into those of its successor.
import { emptyRecords, encryptChange } from '../records.ts'
import { deletion } from '../service-tokens.ts'
import type { ClusterKey } from '../cluster-key.ts'
import type { Change } from '../records.ts'
import type { StoredChange } from './page.ts'

/** Revokes every token, because whoever has the replaced key and a copy of the records can make it again. */
export function reencrypt(stored: Iterable<StoredChange>, from: ClusterKey, to: ClusterKey): StoredChange[] {
  const records = emptyRecords()
  const apply = ([table, name, value]: Change): unknown =>
    value === undefined ? records[table].delete(name) : records[table].set(name, value as never)
  for (const [id, encrypted] of stored)
    if (encrypted !== null) apply(JSON.parse(from.decrypt(id, encrypted)) as Change)
  for (const token of records.tokens.values()) for (const change of deletion(records, token)) apply(change)
  for (const { id, purpose } of records.keys.values()) if (purpose === 'token') records.keys.delete(id)
  return Object.entries(records).flatMap(([table, rows]) =>
    [...rows].map(([name, value]) => encryptChange(to, [table, name, value] as Change)),
  )
}
