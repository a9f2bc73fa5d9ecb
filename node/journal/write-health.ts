// Tells whether a journal's disk accepts writes. After a failed append, it tests the disk until a write succeeds.
import { createFile } from '../../runtime/contracts/disk-writes.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { SyncTimer } from './sync-timer.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { DurableDisk } from '../../runtime/contracts/disk.ts'

/** How long appends may wait without any completing, or the index may fail, before the disk counts as broken. */
export const diskStallMsMax = 30_000
const probeBytes = 1_048_576
const probeName = 'write-probe'

/** Why a node cannot do its work. */
export interface Impairment {
  readonly fault: Fault
  /** Whether only a restart helps. */
  readonly isPermanent: boolean
}

export interface WriteHealthDeps {
  readonly clock: Clock
  readonly disk: DurableDisk
  readonly folder: string
  /** Set once the log rejects all appends until it is reopened. */
  logFailure(): Fault | undefined
  /** Set while appends are rejected because the index cannot be written. */
  indexFailure(): unknown
}

export class WriteHealth {
  readonly syncTimer: SyncTimer
  readonly #deps: WriteHealthDeps
  #pending = 0
  #settled = 0
  #progress = { settled: 0, atMs: Infinity }
  #indexFailsSinceMs = Infinity
  #isSuspect = false
  #probing: Promise<void> | undefined
  #probeFailure: Fault | undefined

  constructor(deps: WriteHealthDeps) {
    this.#deps = deps
    this.syncTimer = new SyncTimer(deps)
  }

  appended(): void {
    this.#pending++
    this.syncTimer.appended(this.#pending)
  }

  settled(fault: Fault | undefined): void {
    this.#pending--
    this.#settled++
    this.syncTimer.settled()
    if (fault?.code === 'journal-full' || fault?.code === 'journal-failed') this.#isSuspect = true
  }

  /** Returns what is known, and starts a test for the next call if one is needed. Call it periodically. */
  check(): Impairment | undefined {
    const { clock, folder, logFailure, indexFailure } = this.#deps
    const nowMs = clock.now()
    const failure = logFailure()
    if (failure !== undefined) return { fault: failure, isPermanent: true }
    const cause = indexFailure()
    if (this.#isSuspect || cause !== undefined) this.#probing ??= this.#probe()
    if (cause === undefined || this.#probeFailure !== undefined) this.#indexFailsSinceMs = Infinity
    else this.#indexFailsSinceMs = Math.min(this.#indexFailsSinceMs, nowMs)
    if (this.#probeFailure !== undefined) return { fault: this.#probeFailure, isPermanent: false }
    // LevelDB rejects all writes after a failed compaction, until it is reopened.
    if (nowMs - this.#indexFailsSinceMs >= diskStallMsMax)
      return { fault: indexBroken(folder, cause), isPermanent: true }
    if (this.#pending === 0) this.#progress.atMs = Infinity
    else if (this.#progress.settled !== this.#settled || this.#progress.atMs === Infinity)
      this.#progress = { settled: this.#settled, atMs: nowMs }
    return nowMs - this.#progress.atMs < diskStallMsMax
      ? undefined
      : { fault: stalled(folder), isPermanent: false }
  }

  async close(): Promise<void> {
    await this.syncTimer.close()
    await this.#probing
  }

  async #probe(): Promise<void> {
    const { disk, folder } = this.#deps
    const path = `${folder}/${probeName}`
    const remove = (): Promise<void> => disk.remove(path).catch(() => undefined)
    try {
      await remove()
      await createFile(disk, path, Buffer.alloc(probeBytes, 0xa5))
      this.#isSuspect = false
      this.#probeFailure = undefined
    } catch (error) {
      this.#isSuspect = true
      this.#probeFailure = Fault.wrap(error, 'disk-failed', `Cannot write to "${folder}"`)
    }
    await remove()
    this.#probing = undefined
  }
}

function stalled(folder: string): Fault {
  return new Fault('disk-failed', `Cannot write to "${folder}": no write completed in ${diskStallMsMax} ms`, {
    hint: 'Check the disk or volume.',
  })
}

function indexBroken(folder: string, cause: unknown): Fault {
  return new Fault(
    'index-failed',
    `Cannot write the index in "${folder}", although the disk accepts writes`,
    {
      hint: 'Restart the node.',
      cause,
    },
  )
}
