// The appends that a worker has batched in one turn, with their completion callbacks.
import { appendsOf, BatchBuilder } from './record-batch.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { describeRecord } from '../../../journal/append-faults.ts'
import type { Append } from '../../../../runtime/contracts/journal.ts'
import type { RecordBatch } from './record-batch.ts'

export type Done = (fault: Fault | undefined) => void

interface Waiting {
  readonly done: Done
  /** Set if the append was rejected locally and is not in the batch. */
  readonly refusal: Fault | undefined
}

export class PendingAppends {
  readonly #builder = new BatchBuilder()
  readonly #waiting: Waiting[] = []
  /** Result per append; undefined until the response arrives. */
  #faults: readonly (Fault | null)[] | undefined = undefined

  /** Appends in the batch. */
  get count(): number {
    return this.#builder.count
  }

  get bytes(): number {
    return this.#builder.bytes
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  get isAnswered(): boolean {
    return this.#faults !== undefined
  }

  add(append: Append, done: Done): void {
    this.#builder.add(append)
    this.#waiting.push({ done, refusal: undefined })
  }

  /** Queues a local rejection so that callbacks still run in order. */
  refuse(refusal: Fault, done: Done): void {
    this.#waiting.push({ done, refusal })
  }

  take(): RecordBatch {
    return this.#builder.take()
  }

  answer(faults: readonly (Fault | null)[] | null): void {
    this.#faults ??= faults ?? []
  }

  /** Fails every append with an unknown outcome. */
  failUnknown(cause: Fault): void {
    this.#faults ??= appendsOf(this.take()).map((append) => unanswered(append, cause))
  }

  /** Runs all callbacks in order, then rethrows the first exception, if any. */
  settle(): void {
    const thrown: unknown[] = []
    let index = 0
    for (const { done, refusal } of this.#waiting) {
      const fault = refusal ?? this.#faults?.[index++] ?? undefined
      try {
        done(fault)
      } catch (error) {
        thrown.push(error)
      }
    }
    if (thrown.length > 0) throw thrown[0]
  }
}

function unanswered(append: Append, cause: Fault): Fault {
  return new Fault(
    'journal-failed',
    `Cannot append ${describeRecord(append)}: the main thread did not respond`,
    {
      hint: 'Recover the actor to find out whether the record was stored.',
      outcome: 'unknown',
      cause,
    },
  )
}
