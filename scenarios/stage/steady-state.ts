// A probe of a scenario's steady state, which runs before, during and after each fault and measures its outages.
import { Fault } from '../../runtime/faults/fault.ts'
import { pause } from '../../runtime/time/pause.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'

const probeEveryMs = 50
/** Attempts overlap, so that one which waits for its timeout does not lengthen the measured outage. */
const pendingAttempts = 200

export class SteadyState {
  readonly what: string
  readonly withinMs: number
  readonly #probe: () => unknown
  readonly #clock: Clock

  constructor(what: string, probe: () => unknown, withinMs: number, clock: Clock) {
    this.what = what
    this.withinMs = withinMs
    this.#probe = probe
    this.#clock = clock
  }

  /**
   * Probes until `work` has settled and a later attempt has succeeded, or has had `withinMs` to do so.
   * @returns the longest time from an attempt's start until the next success, and the last fault
   * @throws what the probe throws, unless it is a `Fault`
   */
  async measure(
    work: Promise<unknown>,
  ): Promise<{ readonly outageMs: number; readonly fault: Fault | undefined }> {
    const clock = this.#clock
    const run: Measurement = { outageMs: 0, pending: 0 }
    const end = (): void => void (run.endedMs = clock.now())
    work.then(end, end)
    while (run.isRestored !== true) {
      if (run.thrown !== undefined) throw run.thrown.error
      const nowMs = clock.now()
      run.waitingSinceMs ??= nowMs
      if (run.endedMs !== undefined && nowMs - Math.max(run.endedMs, run.waitingSinceMs) > this.withinMs)
        return { outageMs: Math.max(run.outageMs, nowMs - run.waitingSinceMs), fault: run.fault }
      if (run.pending < pendingAttempts) void this.#attempt(run)
      await pause(clock, probeEveryMs)
    }
    if (run.thrown !== undefined) throw run.thrown.error
    return { outageMs: run.outageMs, fault: run.fault }
  }

  async #attempt(run: Measurement): Promise<void> {
    const isAfterwards = run.endedMs !== undefined
    run.pending++
    try {
      if ((await this.#probe()) === false) return
      const nowMs = this.#clock.now()
      run.outageMs = Math.max(run.outageMs, nowMs - (run.waitingSinceMs ?? nowMs))
      run.waitingSinceMs = undefined
      run.isRestored ||= isAfterwards
    } catch (error) {
      if (Fault.is(error)) run.fault = error
      else run.thrown ??= { error }
    } finally {
      run.pending--
    }
  }
}

interface Measurement {
  outageMs: number
  pending: number
  /** When the first attempt since the last success began. */
  waitingSinceMs?: number | undefined
  /** When the fault was over. */
  endedMs?: number
  /** An attempt that began after that has succeeded. */
  isRestored?: boolean
  fault?: Fault
  thrown?: { readonly error: unknown }
}
