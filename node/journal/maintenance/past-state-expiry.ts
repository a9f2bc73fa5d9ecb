// Deletes the replaced states that a disk journal has kept for long enough, without activating their entities.
//
// The record of such a state is stored without its `keepFrom`. A later sweep appends a placeholder that carries the
// bound instead. The log thus stays the only source of the index, and every release reads it alike.
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { placeholder } from '../log/stored-record.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Append, PastStatePolicy } from '../../../runtime/contracts/journal.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Head } from '../index/head.ts'
import type { Owners } from '../owners.ts'
import type { CompactorDeps } from './compactor.ts'
import type { Findings } from './findings.ts'

const firstSweepMs = 60_000
const sweepEveryMs = 3_600_000
const headsAtOnce = 1_000

export interface PastStateExpiryDeps extends CompactorDeps {
  readonly clock: Clock
  readonly owners: Owners
  readonly findings: Findings
  /** Appends without a claim. */
  append(append: Append, done: (fault: Fault | undefined) => void): void
}

export class PastStateExpiry {
  readonly policy: PastStatePolicy
  readonly #deps: PastStateExpiryDeps
  /** Undefined once the journal closes. */
  #alarm: Alarm | undefined

  constructor(deps: PastStateExpiryDeps, policy: PastStatePolicy) {
    this.#deps = deps
    this.policy = policy
    this.#alarm = this.#schedule(firstSweepMs)
  }

  close(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
  }

  /** Expired states become unreadable at once, and leave the log with the next compaction. A failure becomes a finding. */
  async sweep(): Promise<void> {
    try {
      await this.#expireAll()
    } catch (error) {
      const text = `past states could not be deleted: ${describeThrown(error).message}`
      if (this.#alarm !== undefined) this.#deps.findings.add({ kind: 'compaction', isDamage: false, text })
    }
  }

  async #expireAll(): Promise<void> {
    const { clock, gate, index, checkpointing, tip } = this.#deps
    const untilMs = clock.wall() - this.policy.keepMs
    await checkpointing.run(tip)
    let after: string | undefined
    do {
      const from = after
      const heads = await gate.run(() => index.headsAfter(from, headsAtOnce))
      const appends: Promise<Fault | undefined>[] = []
      for (const [id, head] of heads) {
        if (head === undefined || head.snapshotSeq <= head.firstSeq || !this.policy.covers(id)) continue
        await gate.run(() => this.#expire(id, untilMs, appends))
      }
      const failure = (await Promise.all(appends)).find((fault) => fault !== undefined)
      if (failure !== undefined) throw failure
      after = heads.at(-1)?.[0]
    } while (after !== undefined && this.#alarm !== undefined)
    await checkpointing.run(tip)
  }

  #schedule(delayMs: number): Alarm {
    const { clock } = this.#deps
    return clock.alarm(clock.now() + delayMs, () => void this.#sweepAndSchedule())
  }

  async #sweepAndSchedule(): Promise<void> {
    await this.sweep()
    if (this.#alarm === undefined) return
    this.#deps.checkpointing.onCheckpoint()
    this.#alarm = this.#schedule(sweepEveryMs)
  }

  /** Requires the index lock, so that the stored head and the tail together are current. */
  async #expire(id: string, untilMs: number, appends: Promise<Fault | undefined>[]): Promise<void> {
    const { index, owners } = this.#deps
    const [head] = await index.heads([id])
    if (!head) return
    const keepFrom = await this.#currentAt(id, head, untilMs)
    if (keepFrom <= head.firstSeq || this.#alarm === undefined) return
    const record = { ...placeholder(id, owners.get(id)?.records.at(-1) ?? head), keepFrom }
    appends.push(new Promise((resolve) => this.#deps.append(record, resolve)))
  }

  /** The last whole record up to a time, or 0. A busy entity has too many to read them all, so this is a binary search. */
  async #currentAt(id: string, head: Head, atMs: number): Promise<number> {
    let found = 0
    let low = head.firstSeq + 1
    let high = head.snapshotSeq
    // The oldest comes first, because most sweeps find nothing to delete.
    for (let seq = low; low <= high; seq = Math.ceil((low + high) / 2)) {
      const whole = await this.#deps.index.nextWhole(id, seq)
      if (whole?.kind !== 'whole' || whole.atMs > atMs) high = seq - 1
      else [found, low] = [whole.seq, whole.seq + 1]
    }
    return found
  }
}
