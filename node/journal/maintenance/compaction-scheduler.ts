// Schedules and throttles background compaction, and serializes it with manual requests.
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { checkCancelled, Compactor, maintenanceCancelled } from './compactor.ts'
import { unlessAborted } from '../../../runtime/time/timeout.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Compacted, CompactorOptions, CompactorDeps } from './compactor.ts'
import type { CompactReport, JournalCompactions, MaintenanceOptions } from './maintenance.ts'
import type { Findings } from './findings.ts'

/** Droppable bytes that trigger compaction. */
export const compactBytesMin = 8_388_608
/** Minimum droppable fraction, so that compaction never rewrites more than it frees. */
export const compactShareMin = 0.5
/** Bytes that a compaction works on between two pauses. */
const bytesInTurnMax = 262_144
const pauseMs = 4
/** Throttling stops once the log has grown by this fraction during a compaction. */
const grownShareMax = 0.5
const retryMs = 60_000

export interface CompactionSchedulerDeps extends CompactorDeps {
  readonly clock: Clock
  readonly findings: Findings
  /** Overrides `compactBytesMin`. */
  readonly compactBytes?: number | undefined
}

export class CompactionScheduler {
  readonly #deps: CompactionSchedulerDeps
  readonly #shutdown = new AbortController()
  /** Resolves when the current compaction succeeds or fails. */
  #running: Promise<void> | undefined = undefined
  #waiting = 0
  #notBeforeMs = 0
  #bytesInTurn = 0
  #endPause: (() => void) | undefined = undefined
  #runs = 0
  #failed = 0
  #bytesFreed = 0

  constructor(deps: CompactionSchedulerDeps) {
    this.#deps = deps
  }

  get counts(): JournalCompactions {
    return {
      isRunning: this.#running !== undefined,
      runs: this.#runs,
      failed: this.#failed,
      bytesFreed: this.#bytesFreed,
    }
  }

  maybeStart(): void {
    const { clock, log, checkpointing, findings, compactBytes = compactBytesMin } = this.#deps
    if (this.#running !== undefined || this.#shutdown.signal.aborted || clock.now() < this.#notBeforeMs)
      return
    const { droppableBytes } = checkpointing
    if (!isWorthCompacting({ droppableBytes, logBytes: log.bytes }, compactBytes)) return
    const hurryFrom = log.bytes * (1 + grownShareMax)
    const isUrgent = (): boolean => this.#waiting > 0 || log.bytes > hurryFrom
    this.#run({ signal: this.#shutdown.signal, isInBackground: true }, isUrgent).catch((error: unknown) => {
      if (this.#shutdown.signal.aborted) return
      this.#failed++
      this.#notBeforeMs = clock.now() + retryMs
      const text = `a compaction in the background has failed: ${describeThrown(error).message}`
      findings.add({ kind: 'compaction', isDamage: false, text })
    })
  }

  /** Compacts after any running compaction, which is unthrottled meanwhile. */
  async compact(options: MaintenanceOptions): Promise<CompactReport> {
    const run = (): Promise<Compacted> => this.#run({ ...options, isInBackground: false }, () => true)
    const { bytesFreed: _, ...report } = await this.#whenIdle(run, options.signal)
    return report
  }

  /** Runs other work that replaces segments. */
  exclusively<T>(work: () => Promise<T>): Promise<T> {
    const end = (): void => void (this.#running = undefined)
    return this.#whenIdle(() => {
      const running = work()
      this.#running = running.then(end, end)
      return running
    })
  }

  async #whenIdle<T>(start: () => Promise<T>, signal?: CancelSignal): Promise<T> {
    this.#waiting++
    try {
      this.#endPause?.()
      while (this.#running !== undefined) await waitOrCancel(this.#running, signal)
    } finally {
      this.#waiting--
    }
    return await start()
  }

  /** Cancels background compaction. */
  close(): void {
    this.#shutdown.abort()
    this.#endPause?.()
  }

  #run(options: Omit<CompactorOptions, 'pace'>, isUrgent: () => boolean): Promise<Compacted> {
    const pace = (bytes: number): Promise<void> | undefined => this.#throttle(bytes, isUrgent)
    const running = new Compactor(this.#deps, { ...options, pace }).run()
    this.#running = running.then(
      ({ bytesFreed }) => {
        this.#running = undefined
        this.#runs++
        this.#bytesFreed += bytesFreed
        // Records that became obsolete meanwhile must not wait for the next write.
        if (bytesFreed > 0 && this.#waiting === 0) this.maybeStart()
      },
      () => {
        this.#running = undefined
      },
    )
    return running
  }

  #throttle(bytes: number, isUrgent: () => boolean): Promise<void> | undefined {
    this.#bytesInTurn += bytes
    if (this.#bytesInTurn < bytesInTurnMax) return undefined
    this.#bytesInTurn = 0
    const { clock } = this.#deps
    return new Promise((resolve) => {
      if (isUrgent() || this.#shutdown.signal.aborted) {
        clock.later(resolve)
        return
      }
      const alarm = clock.alarm(clock.now() + pauseMs, resolve)
      this.#endPause = () => {
        alarm.cancel()
        resolve()
      }
    })
  }
}

/** Whether compaction would free at least as much as it rewrites. */
export function isWorthCompacting(
  log: { readonly droppableBytes: number; readonly logBytes: number },
  bytesMin: number,
): boolean {
  const { droppableBytes, logBytes } = log
  return droppableBytes > bytesMin && droppableBytes > logBytes * compactShareMin
}

async function waitOrCancel(running: Promise<void>, signal: CancelSignal | undefined): Promise<void> {
  if (signal === undefined) return running
  await unlessAborted(signal, running, () => maintenanceCancelled('compact the journal'))
  checkCancelled(signal, 'compact the journal')
}
