// Types for the per-thread and per-node streams of a command.
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { ThreadLocation } from './location.ts'

/** A batch from one thread and the number of records dropped before it. */
export interface SourceBatch<R> extends ThreadLocation {
  readonly records: readonly R[]
  readonly dropped: number
}

/** Ends without an error if its thread is lost. */
export interface Source<R> extends ThreadLocation {
  readonly batches: AsyncIterable<SourceBatch<R>>
}

export interface Sources<R> {
  readonly clock: Clock
  /** Opens and returns the sources that are not open yet. @throws {Fault} the main-thread stream's faults */
  fresh(): Source<R>[]
}
