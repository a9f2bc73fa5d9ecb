// Appends a record that the state reflects before it is durable. The output gate stays closed until then.
import type { Fault } from '../../faults/fault.ts'
import type { OutputGate } from '../../messaging/output-gate.ts'
import type { NotedFields, StoredState } from '../state/stored-state.ts'
import type { Completion, NewRecord } from './commit-log.ts'
import type { WriteDone } from './write-mode.ts'

export class WriteAhead implements Completion {
  readonly seq: number
  readonly #stored: StoredState
  readonly #gate: OutputGate
  readonly #kind: NewRecord['kind']
  readonly #done: WriteDone | undefined
  /** Why the state at this record is wrong. A later record's fault does not stop this record's outputs. */
  #fault: Fault | undefined
  #fields: NotedFields = undefined
  #writeSnapshot: (() => void) | undefined = undefined

  /** @throws {Fault} nothing was appended */
  constructor(stored: StoredState, gate: OutputGate, record: NewRecord, done?: WriteDone) {
    this.#stored = stored
    this.#gate = gate
    this.#kind = record.kind
    this.#done = done
    this.#fault = stored.log.fatalFault
    this.seq = stored.log.append(record, this)
    gate.closeUntil(this.seq, stored.log.seq)
  }

  /** Call while the state in memory is that of this record, since it moves on before the record is durable. */
  noteState(fields: NotedFields): void {
    this.#fields = fields
    if (this.#kind === 'commit') this.#writeSnapshot = this.#stored.captureDueSnapshot(this.seq)
    this.#fault = this.#stored.log.fatalFault
  }

  ended(failure: Fault | undefined, isApplied: boolean): void {
    if (isApplied) {
      this.#stored.recordApplied(this.#kind, this.#fields)
      this.#writeSnapshot?.()
    }
    if (this.#gate.isClosed) this.#gate.ended(this.seq, failure ?? this.#fault)
    this.#done?.(failure ?? this.#stored.log.fatalFault)
  }
}
