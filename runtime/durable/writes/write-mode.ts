// What differs between the three kinds of durable actor: `ActorWrites`, `GatedWrites`, and `Atomic` for entities.
import type { JournalEvent } from '../../contracts/commit.ts'
import type { Fault } from '../../faults/fault.ts'
import type { NewRecord } from './commit-log.ts'

/** Gets no fault if the record is durable and applied. */
export type WriteDone = (fault: Fault | undefined) => void

/** `DurableContext` describes the members that it passes on. */
export interface WriteMode {
  readonly mayRunAhead: boolean
  /** The running handler needs `settle`, even if nothing is staged or in flight. */
  readonly needsSettling: boolean
  persist(events: readonly JournalEvent[]): Promise<void>
  save(): Promise<void>
  saveRefused?(fault: Fault): void
  forget(): Promise<void>
  settle(hasFailed: boolean): Promise<void>
  /** Called before a timer, a message or a key is staged. */
  beforeStaging?(): void
  /** @throws {Fault} nothing was appended */
  write(record: NewRecord, done: WriteDone): void
  /** The state was replaced from outside, so any copy of it is out of date. */
  stateReplaced(): void
}
