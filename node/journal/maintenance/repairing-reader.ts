// Repairs a damaged segment before its records are read by position. Projections, query indexes and exports pass each
// position once, so a record that they skipped would stay missing after a later repair.
import type { Log } from '../log/log.ts'
import type { LogPage } from '../log/log-reader.ts'

export class RepairingReader {
  readonly #log: Log
  readonly #repair: () => Promise<unknown>
  /** By segment. A repair reads the whole index, so a segment without a good copy is tried only once. */
  readonly #attempts = new WeakMap<object, Promise<unknown>>()

  constructor(log: Log, repair: () => Promise<unknown>) {
    this.#log = log
    this.#repair = repair
  }

  get tip(): number {
    return this.#log.tip
  }

  /** The page has holes only where the index lacks records too. */
  async read(from: number, countMax: number): Promise<LogPage> {
    // A repair that ends during the read replaces its segment in the log's own list.
    const segments = this.#log.segments.slice()
    const page = await this.#log.read(from, countMax)
    const damaged = segments.filter(
      ({ isDamaged, firstPosition }, index) =>
        isDamaged && firstPosition <= page.next && from < (segments[index + 1]?.firstPosition ?? this.tip),
    )
    if (damaged.length === 0) return page
    for (const segment of damaged) await this.#repairOnce(segment)
    return await this.#log.read(from, countMax)
  }

  async #repairOnce(segment: object): Promise<void> {
    const attempt = this.#attempts.get(segment) ?? this.#repair()
    this.#attempts.set(segment, attempt)
    try {
      await attempt
    } catch (error) {
      // The cause may be temporary, such as a full disk.
      this.#attempts.delete(segment)
      throw error
    }
  }
}
