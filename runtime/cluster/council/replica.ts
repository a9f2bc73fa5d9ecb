// The local replica: the state machine plus its deduplication sessions.
import { invariant } from '../../base/invariant.ts'
import { ByteReader } from '../../base/bytes/byte-reader.ts'
import { ByteWriter } from '../../base/bytes/byte-writer.ts'
import { Sessions } from './sessions.ts'
import { snapshotBytesMax } from '../raft/snapshot.ts'
import type { CouncilMachine } from './council.ts'
import type { Entry } from '../raft/entry.ts'
import type { Snapshot } from '../raft/snapshot.ts'

/** Size limit of a response. */
export const answerBytesMax = 65_536

export interface Outcome {
  readonly index: number
  readonly answer: Uint8Array
  /** The proposal was already applied or abandoned, and had no effect. */
  readonly isDuplicate: boolean
}

const nothing = new Uint8Array(0)

export class Replica {
  readonly #machine: CouncilMachine
  readonly #sessions = new Sessions()
  #applied = 0

  constructor(machine: CouncilMachine) {
    this.#machine = machine
  }

  get applied(): number {
    return this.#applied
  }

  /** Rules 35 and 36: each index once, in order; each proposal once. */
  apply(entry: Entry): Outcome {
    invariant(entry.index === this.#applied + 1, 'An entry was applied out of order')
    this.#applied = entry.index
    const isDuplicate = entry.member !== 0 && !this.#sessions.take(entry)
    if (isDuplicate || entry.kind !== 'command') return { index: entry.index, answer: nothing, isDuplicate }
    const answer = this.#machine.apply(entry.index, entry.data)
    invariant(answer.length <= answerBytesMax, 'The state machine returned an oversized response')
    return { index: entry.index, answer, isDuplicate }
  }

  /** Whether a proposal was applied, or can no longer be. */
  hasTaken(member: number, counter: number): boolean {
    return this.#sessions.has(member, counter)
  }

  lastCounter(member: number): number {
    return this.#sessions.lastCounter(member)
  }

  snapshot(): Uint8Array {
    const writer = new ByteWriter()
    this.#sessions.write(writer)
    const bytes = writer.bytes(this.#machine.snapshot()).done()
    invariant(bytes.length <= snapshotBytesMax, 'The state of the cluster is too large for a snapshot')
    return bytes
  }

  restore({ index, state }: Snapshot): void {
    invariant(index >= this.#applied, 'A snapshot is older than the applied state')
    const reader = new ByteReader(state)
    this.#sessions.read(reader)
    const machine = reader.bytes(snapshotBytesMax)
    invariant(reader.isDone, 'A snapshot cannot be read')
    this.#machine.restore(machine, index)
    this.#applied = index
  }
}
