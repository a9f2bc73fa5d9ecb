// What a worker hands back to the main thread when visits have changed their entities.
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { IndexUpdate } from '../../../runtime/contracts/query.ts'
import type { RecordBatch } from '../thread-rpc/journal/record-batch.ts'

/** An entity with larger records stays, because loading it again would cost more than keeping it. */
export const visitBytesMax = 16_384

/** What may leave once the record is durable. */
export type VisitOutcome = readonly [askId: number, reply: unknown, update: IndexUpdate | null]

/** Without an outcome, the worker finishes the visit itself. It also does so after a failure. */
export type EndedVisit = readonly [homeEpoch: number, outcome: VisitOutcome | null]

export interface VisitRecord {
  readonly record: Append
  readonly visit: EndedVisit
}

/** One record for each visit, in the same order. */
export interface EndedVisits {
  readonly records: RecordBatch
  readonly visits: readonly EndedVisit[]
}
