// Decides which replaced states stay in the table `records` for a while, for `revert` and for an entity's history.
import { BodyCodec } from '../../journal/commit-codec.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'

const codec = new BodyCodec(String)

/**
 * Whether the record is an entity's new state, which asks to delete the records before it. A whole record without a state
 * comes from `forget`, and what an entity forgets is never kept.
 */
export function replacesState(
  { id, kind, keepFrom, body }: Append,
  isEntity: (id: string) => boolean,
): boolean {
  if (kind !== 'whole' || keepFrom === undefined || id.split('/').length !== 2 || !isEntity(id)) return false
  return codec.decode(body).state !== undefined
}
