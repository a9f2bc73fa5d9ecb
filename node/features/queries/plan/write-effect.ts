// Decides what a write does to a cached result that its entity matches, before or after.
import { withNewRow } from './new-rows.ts'
import { hasWords, usedFields } from './query-plan.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'
import type { Found } from './found.ts'
import type { QueryPlan } from './query-plan.ts'

export type MatchingWrite =
  /** The entity was not in the index, and it is certain that the result does not include it yet. */
  | { readonly kind: 'new'; readonly id: string; readonly fields: IndexFields; readonly data: Uint8Array }
  /** The entity is in the index before and after, and only these compared fields differ. */
  | { readonly kind: 'changed'; readonly id: string; readonly moved: ReadonlySet<string> }
  /** The entity has left the index, or its previous row is not known. */
  | { readonly kind: 'other' }

export type WriteEffect<Result> = 'keep' | 'drop' | { readonly extended: Result }

export function writeEffect<Result extends { readonly rows: readonly { readonly id: string }[] }>(
  plan: QueryPlan,
  result: Result,
  write: MatchingWrite,
): WriteEffect<Result> {
  if (write.kind === 'other') return 'drop'
  if (write.kind === 'changed') {
    // A change of fields that the query does not use matters only if the result shows that row.
    const keepsItsPlace = !hasWords(plan) && !usedFields(plan).some((field) => write.moved.has(field))
    return keepsItsPlace && !result.rows.some(({ id }) => id === write.id) ? 'keep' : 'drop'
  }
  // Only the table can tell whether the value of an `ne` has the type that its field has now.
  if (!('total' in result) || plan.conditions.some(({ operator }) => operator === '<>')) return 'drop'
  const extended = withNewRow(result as Result & Found, plan, write)
  return extended === result ? 'keep' : { extended }
}

/** The result to cache after the write, if any. */
export function resultAfter<Result>(result: Result, effect: WriteEffect<Result>): Result | undefined {
  if (effect === 'drop') return undefined
  return effect === 'keep' ? result : effect.extended
}
