// Combines a caller's signal and a timeout on the injected clock into an AbortSignal for libp2p.
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'

export interface CancellationOptions {
  readonly clock: Clock
  readonly limitMs: number
  /** The caller's signal. */
  readonly outer?: CancelSignal | undefined
}

/** Always call `end`, or the timer stays armed until it fires. */
export class Cancellation {
  readonly #controller = new AbortController()
  readonly #outer: CancelSignal | undefined
  readonly #alarm: Alarm
  readonly #onOuter = (): void => this.cancel('cancelled by the caller')

  constructor({ clock, limitMs, outer }: CancellationOptions) {
    this.#outer = outer
    this.#alarm = clock.alarm(clock.now() + limitMs, () => this.cancel(`timed out after ${limitMs} ms`))
    if (outer?.aborted === true) this.#onOuter()
    else outer?.addEventListener('abort', this.#onOuter, { once: true })
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  cancel(reason: string): void {
    this.#controller.abort(new Error(reason))
  }

  end(): void {
    this.#alarm.cancel()
    this.#outer?.removeEventListener('abort', this.#onOuter)
  }
}

export async function withTimeout<T>(
  options: CancellationOptions,
  run: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const cancellation = new Cancellation(options)
  try {
    return await run(cancellation.signal)
  } catch (error) {
    // After an abort, report its reason instead of the error it caused.
    throw cancellation.signal.aborted ? (cancellation.signal.reason as Error) : error
  } finally {
    cancellation.end()
  }
}
