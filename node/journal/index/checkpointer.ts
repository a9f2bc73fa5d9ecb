// Flushes the in-memory tail to the index in the background.
import { newHead } from './head.ts'
import { isIndexDamage } from './record-index.ts'
import type { Checkpoint } from './checkpoint.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { DamageTracker } from '../damage-tracker.ts'
import type { IndexLock } from './index-lock.ts'
import type { IndexRepair } from '../maintenance/index-repair.ts'
import type { ActorUpdate } from './actor-changes.ts'
import type { RecordIndex } from './record-index.ts'
import type { Owner, Owners } from '../owners.ts'
import type { Tail } from '../tail.ts'

const retryMs = 1_000
/** Heads that are read at once. */
const headsAtOnceMax = 10_000

export interface CheckpointerDeps {
  readonly clock: Clock
  readonly index: RecordIndex
  readonly owners: Owners
  readonly tail: Tail
  readonly gate: IndexLock
  readonly damage: DamageTracker
  readonly repair: IndexRepair
  /** Tail size that triggers a checkpoint. */
  readonly checkpointBytes: number
}

export class Checkpointer {
  readonly #deps: CheckpointerDeps
  /** All records up to this one are in the index. */
  position: number
  /** Estimated log bytes that compaction would free. */
  droppableBytes: number
  /** Called after a checkpoint triggered by tail size. */
  onCheckpoint: () => void = () => {}
  /** Why the last attempt has failed. */
  failure: unknown = undefined
  #isDue = false
  #isLast = false
  #notBeforeMs = 0

  constructor(deps: CheckpointerDeps, { position, droppableBytes }: Checkpoint) {
    this.#deps = deps
    this.position = position
    this.droppableBytes = droppableBytes
  }

  /**
   * Starts a checkpoint if the tail is large enough.
   * @param tip returns the position after the last durable record
   */
  start(tip: () => number): void {
    const { tail, clock, checkpointBytes } = this.#deps
    if (this.#isDue || tail.bytes < checkpointBytes || clock.now() < this.#notBeforeMs) return
    this.#isDue = true
    void this.run(tip).then(
      () => {
        this.#isDue = false
        this.onCheckpoint()
      },
      () => {
        this.#isDue = false
        this.#notBeforeMs = clock.now() + retryMs
      },
    )
  }

  /** @throws {Fault} `index-damaged` `index-failed` the tail stays as it was */
  async run(tip: () => number): Promise<void> {
    try {
      await this.#deps.gate.run(() =>
        this.index(tip() - 1).catch(async (error: unknown) => {
          if (!isIndexDamage(error) || !(await this.#deps.repair.rebuildAll(error.message))) throw error
          return await this.index(tip() - 1)
        }),
      )
      this.failure = undefined
    } catch (error) {
      this.failure = error
      throw error
    }
  }

  /**
   * Indexes the tail up to a position. The caller must hold the index lock.
   * @returns the count of missing sequence numbers
   */
  async index(upTo: number): Promise<number> {
    const { index, owners } = this.#deps
    if (upTo <= this.position) return 0
    const due = [...owners.dirty].filter((owner) => (owner.records[0]?.position ?? Infinity) <= upTo)
    await this.#readHeads(due)
    const updates: ActorUpdate[] = []
    let missing = 0
    for (const owner of due) {
      // Copy, because appends continue meanwhile.
      const records = [...owner.durableRecords(upTo)]
      const { head, missing: gaps } = owner.headWithGaps(upTo)
      missing += gaps
      updates.push({ id: owner.id, old: owner.stored ?? newHead(), head, records })
    }
    this.droppableBytes = await index.apply(updates, this.#checkpoint(upTo))
    this.position = upTo
    this.#trimTail(due, updates, upTo)
    return missing
  }

  get checkpoint(): Checkpoint {
    return this.#checkpoint(this.position)
  }

  /** Marks a clean shutdown if all records are indexed. Requires the index lock. */
  async end(upTo: number): Promise<void> {
    this.#isLast = this.position === upTo
    await this.saveMetadata()
  }

  /** Writes the checkpoint without indexing records. Requires the index lock. */
  async saveMetadata(): Promise<void> {
    await this.#deps.index.setCheckpoint(this.checkpoint)
  }

  #checkpoint(position: number): Checkpoint {
    const { damage, owners } = this.#deps
    const { suspectUntil, where } = damage
    return {
      position,
      suspectUntil,
      epoch: owners.highestEpoch,
      droppableBytes: this.droppableBytes,
      isLast: this.#isLast,
      where,
    }
  }

  #trimTail(due: readonly Owner[], updates: readonly ActorUpdate[], upTo: number): void {
    const { owners, tail } = this.#deps
    due.forEach((owner, place) => {
      const update = updates[place]
      if (update === undefined) return
      owner.stored = update.head
      for (const record of update.records) tail.drop(record.size)
      owner.records = owner.records.slice(update.records.length)
      owners.evictIfIdle(owner)
    })
    tail.dropTagged(upTo)
  }

  async #readHeads(owners: readonly Owner[]): Promise<void> {
    const { index, repair } = this.#deps
    const unknown = owners.filter(({ stored }) => stored === undefined)
    for (let from = 0; from < unknown.length; from += headsAtOnceMax) {
      const some = unknown.slice(from, from + headsAtOnceMax)
      const heads = await index.heads(some.map(({ id }) => id))
      for (const [place, owner] of some.entries()) {
        const head = heads[place]
        owner.stored =
          head === undefined ? await repair.rebuildActor(owner.id, undefined, this.position) : head
      }
    }
  }
}
