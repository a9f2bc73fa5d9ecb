// Decides which replaced states a journal keeps for a while, for `revert` and for an entity's history.
import { BodyCodec } from './commit-codec.ts'
import type { Append, PastStatePolicy } from '../../runtime/contracts/journal.ts'

const codec = new BodyCodec(String)

/**
 * Whether the record is an entity's new state, which asks to delete the records before it. A whole record without a state
 * comes from `forget`, and what an entity forgets is never kept.
 */
export function replacesState({ id, kind, keepFrom, body }: Append, policy: PastStatePolicy): boolean {
  if (kind !== 'whole' || keepFrom === undefined || !policy.covers(id)) return false
  return codec.decode(body).state !== undefined
}
