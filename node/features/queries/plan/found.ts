// What a query finds in one table, or in memory.
import type { Tally } from './aggregates.ts'
import type { Place } from './query-plan.ts'

export interface FoundRow extends Place {
  readonly data: Uint8Array
}

export interface Found {
  /** One more than the limit, if there is one. */
  readonly rows: readonly FoundRow[]
  /** The rows of `offset` that are left out before `rows`. */
  readonly skipped?: number | undefined
  readonly total: number
  readonly tallies?: readonly Tally[] | undefined
  /** The entities behind the total and the tallies, besides those of the rows. Undefined if they are not known. */
  readonly counted?: readonly string[] | undefined
  /** A row's items were being replaced, or it lacks an added field, so the result must not be cached. */
  readonly isProvisional?: boolean
}
