// Writes a stream to its client, and fills its silences, after which a proxy would cut it.
import { keepAliveFrame } from '../protocol/events.ts'
import type { AppClock } from 'troupe'

const silenceMsMax = 5_000
/** The first byte fixes the response's status and headers, so the provider gets longer to send its own. */
const headersWaitMs = 15_000

export class KeptAliveStream {
  readonly #clock: AppClock
  readonly #write: (text: string) => Promise<void>
  #timer: ReturnType<AppClock['after']> | undefined
  #dueMs: number
  /** The latest write. Each one waits for its predecessor, and fails with it. */
  #written: Promise<void> = Promise.resolve()
  #writeCount = 0

  constructor(clock: AppClock, write: (text: string) => Promise<void>) {
    this.#clock = clock
    this.#write = write
    this.#dueMs = clock.now() + headersWaitMs
    this.#wait()
  }

  /** The provider has accepted the request. */
  begin(): void {
    this.#dueMs = Math.min(this.#dueMs, this.#clock.now() + silenceMsMax)
    this.#timer?.cancel()
    this.#wait()
  }

  write(text: string): Promise<void> {
    this.#dueMs = this.#clock.now() + silenceMsMax
    const written = this.#writeCount++ === 0 ? this.#write(text) : this.#written.then(() => this.#write(text))
    return (this.#written = written.then(() => void this.#writeCount--))
  }

  /** Resolves when nothing more will be written. */
  async close(): Promise<void> {
    this.#timer?.cancel()
    await this.#written.catch(() => {})
  }

  #wait(): void {
    this.#timer = this.#clock.after(Math.max(0, this.#dueMs - this.#clock.now()), () => {
      if (this.#clock.now() >= this.#dueMs) {
        this.#dueMs = this.#clock.now() + silenceMsMax
        // A failure is thrown by the next write.
        if (this.#writeCount === 0) this.write(keepAliveFrame).catch(() => {})
      }
      this.#wait()
    })
  }
}
