// Measures how long a journal's disk takes to sync. A healthy disk gets no extra writes.
import { writeAll } from '../../runtime/contracts/disk-writes.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { DurableDisk } from '../../runtime/contracts/disk.ts'

const probeBytes = 512

export interface SyncTimes {
  /** How long a recent append took to become durable, including its time in the queue. */
  readonly appendMs: number
  /** Times one small synced write, in milliseconds. Concurrent calls share it. Never rejects. */
  probe(): Promise<number>
}

export interface SyncTimerDeps {
  readonly clock: Clock
  readonly disk: DurableDisk
  readonly folder: string
}

export class SyncTimer implements SyncTimes {
  readonly #deps: SyncTimerDeps
  /** One append is timed at a time. It is durable once `remaining` more appends have settled. */
  #timed: { readonly sinceMs: number; remaining: number } | undefined
  #lastMs = 0
  #probing: Promise<number> | undefined
  #isClosed = false

  constructor(deps: SyncTimerDeps) {
    this.#deps = deps
  }

  get appendMs(): number {
    const pendingMs = this.#timed === undefined ? 0 : this.#deps.clock.now() - this.#timed.sinceMs
    return Math.max(this.#lastMs, pendingMs)
  }

  /** @param pending unsettled appends, including the new one */
  appended(pending: number): void {
    this.#timed ??= { sinceMs: this.#deps.clock.now(), remaining: pending }
  }

  settled(): void {
    if (this.#timed === undefined || --this.#timed.remaining > 0) return
    this.#lastMs = this.#deps.clock.now() - this.#timed.sinceMs
    this.#timed = undefined
  }

  probe(): Promise<number> {
    if (this.#isClosed) return Promise.resolve(this.#lastMs)
    return (this.#probing ??= this.#timeWrite().finally(() => (this.#probing = undefined)))
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#probing
  }

  async #timeWrite(): Promise<number> {
    const { clock, disk, folder } = this.#deps
    const path = `${folder}/sync-probe`
    try {
      const file = await disk.open(path, 'create')
      try {
        const sinceMs = clock.now()
        await writeAll(file, new Uint8Array(probeBytes), 0)
        await file.sync()
        this.#lastMs = clock.now() - sinceMs
      } finally {
        await file.close()
      }
    } catch {
      // A crash has left the file, or the disk fails, which `WriteHealth` reports.
    }
    const tookMs = this.#lastMs
    await disk.remove(path).catch(() => undefined)
    return tookMs
  }
}
