// A minimal group commit, as a baseline for the journal.

/** A batch that is written and synced together. */
export interface BareGroup {
  add(writer: number, seq: number, body: Uint8Array): void
  /** Resolves when the batch is durable. */
  commit(): Promise<void>
}

/** Collects the next batch while the previous one commits. */
export class BareCommit {
  readonly #begin: () => BareGroup
  #gathering: BareGroup | undefined = undefined
  #waiting: (() => void)[] = []
  #isRunning = false

  constructor(begin: () => BareGroup) {
    this.#begin = begin
  }

  /** Resolves when the record is durable. Do not modify `body` until then. */
  write(writer: number, seq: number, body: Uint8Array): Promise<void> {
    this.#gathering ??= this.#begin()
    this.#gathering.add(writer, seq, body)
    if (!this.#isRunning) {
      this.#isRunning = true
      // All writes of this turn join the first batch.
      setImmediate(() => void this.#run())
    }
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  async #run(): Promise<void> {
    while (this.#gathering !== undefined) {
      const group = this.#gathering
      const told = this.#waiting
      this.#gathering = undefined
      this.#waiting = []
      await group.commit()
      for (const tell of told) tell()
      // Let the acknowledged writers add to the next batch.
      await new Promise((resolve) => setImmediate(resolve))
    }
    this.#isRunning = false
  }
}
