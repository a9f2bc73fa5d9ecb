// Keeps a small text file up to date in the background, retrying failed writes.
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Disk } from '../../../runtime/contracts/disk.ts'

/** Delay before a failed write is retried. */
export const writeRetryMs = 2_000

export interface RetryingFileOptions {
  /** Without a clock, a failed write is retried only by the next `save`. */
  readonly clock?: Clock | undefined
  /** Called for the first of consecutive failures. */
  readonly failed?: ((fault: unknown) => void) | undefined
}

export class RetryingFile {
  readonly #disk: Disk
  readonly #path: string
  readonly #options: RetryingFileOptions
  #wanted = ''
  #stored = ''
  #writing: Promise<void> | undefined
  #retry: Alarm | undefined
  #isFailing = false
  #isClosed = false

  constructor(disk: Disk, path: string, options: RetryingFileOptions) {
    this.#disk = disk
    this.#path = path
    this.#options = options
  }

  save(text: string): void {
    this.#wanted = text
    if (this.#writing === undefined && text !== this.#stored) this.#writing = this.#write()
  }

  /** Resolves when the latest write has completed or failed. */
  async settled(): Promise<void> {
    await this.#writing
  }

  /** Stops retrying. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#retry?.cancel()
    await this.#writing
  }

  async #write(): Promise<void> {
    this.#retry?.cancel()
    let text: string
    do {
      text = this.#wanted
      await this.#replace(text)
    } while (text !== this.#wanted)
    this.#writing = undefined
    const { clock } = this.#options
    if (this.#isFailing && !this.#isClosed)
      this.#retry = clock?.alarm(clock.now() + writeRetryMs, () => this.save(this.#wanted))
  }

  async #replace(text: string): Promise<void> {
    try {
      await this.#disk.replace(this.#path, text)
      this.#stored = text
      this.#isFailing = false
    } catch (fault) {
      if (!this.#isFailing) this.#options.failed?.(fault)
      this.#isFailing = true
    }
  }
}
