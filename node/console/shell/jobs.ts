// Background streams, started with a trailing `&`.
import { Fault } from '../../../runtime/faults/fault.ts'

export const jobsMax = 8

export class Jobs {
  readonly #running = new Map<AbortController, Promise<void>>()

  /**
   * Starts one.
   * @param run begins it before it returns, and must not reject
   * @throws {Fault} `jobs-full` and what `run` throws at once
   */
  start(run: (signal: AbortSignal) => Promise<void>): void {
    if (this.#running.size >= jobsMax) {
      throw new Fault(
        'jobs-full',
        `Cannot start a background job: ${this.#running.size} of ${jobsMax} are running`,
        {
          hint: 'Stop them with Ctrl-C, or limit them with --count or --for.',
        },
      )
    }
    const controller = new AbortController()
    const job = run(controller.signal).then(() => void this.#running.delete(controller))
    this.#running.set(controller, job)
  }

  /** Cancels all jobs and returns whether there were any. */
  cancel(): boolean {
    const had = this.#running.size > 0
    for (const controller of this.#running.keys()) controller.abort()
    return had
  }

  /** Cancels all jobs and waits for them. */
  async close(): Promise<void> {
    const ends = [...this.#running.values()]
    this.cancel()
    await Promise.all(ends)
  }
}
