// Reads a service's log slowly in the background, and repairs the damage that it or any other reader finds.
import type { AppContext } from '../../apps/app-context.ts'
import type { AppMetric } from '../../apps/app.ts'
import type { Scrubbing } from '../../journal/maintenance/maintenance.ts'
import type { Mirrors } from '../../cluster/mirrors/mirrors.ts'

/** Bytes of the log that the background scrub reads in a second. */
export const scrubBytesPerSecondMax = 1_048_576

const stepsPerSecond = 10
export const passEveryMs = 3_600_000
const actorsListed = 20

export class Scrubber {
  readonly #app: AppContext
  readonly #journal: Scrubbing
  #repaired = 0
  #rebuilds = 0
  /** The files that the last repair left damaged. They are tried again after the next pass. */
  #unrepaired: readonly string[] = []
  /** The actors that the last repair had no local copy of, until the peers are asked. */
  #lacking: readonly string[] = []

  constructor(app: AppContext, journal: Scrubbing, mirrors: Mirrors | undefined) {
    this.#app = app
    this.#journal = journal
    // Readers may have repaired files while the node started.
    this.#reportRepaired(journal.repaired?.() ?? [])
    journal.onRepair = ({ repaired, actors }) => {
      this.#reportRepaired(repaired)
      this.#unrepaired = journal.damaged()
      this.#lacking = actors
      if (this.#unrepaired.length > 0)
        app.log.error(
          `Cannot repair ${this.#unrepaired.join(', ')}: this node has no good copy of ${actors.length} actors`,
          { actors: actors.slice(0, actorsListed) },
        )
    }
    app.upkeep(passEveryMs, 'scrub the journal', () => this.pass())
    app.upkeep(2_000, 'repair the journal', async () => {
      for (; this.#rebuilds < (journal.rebuilds?.() ?? 0); this.#rebuilds++)
        app.log.warn("The journal's index was damaged and has been rebuilt from the log")
      if (this.#lacking.length > 0) {
        if ((await mirrors?.replaceDamaged(this.#lacking)) === true && !app.signal.aborted)
          await journal.repair()
        this.#lacking = []
      }
      if (journal.damaged().every((file) => this.#unrepaired.includes(file))) return
      this.#unrepaired = journal.damaged()
      await journal.repair()
    })
  }

  #reportRepaired(files: readonly string[]): void {
    this.#repaired += files.length
    for (const file of files) this.#app.log.warn(`The journal file ${file} was damaged and has been repaired`)
  }

  async pass(): Promise<void> {
    const { clock, signal } = this.#app
    let unpaced = 0
    await this.#journal.check(async (bytes) => {
      unpaced += bytes
      if (unpaced < scrubBytesPerSecondMax / stepsPerSecond) return
      await clock.sleep((1_000 * unpaced) / scrubBytesPerSecondMax, signal)
      unpaced = 0
    })
    this.#unrepaired = []
  }

  metrics(): AppMetric[] {
    return [
      {
        name: 'troupe_journal_damaged_segments',
        help: 'Log files with damage that is not repaired.',
        type: 'gauge',
        values: [{ value: this.#journal.damaged().length }],
      },
      {
        name: 'troupe_journal_repairs_total',
        help: 'Damaged log files and indexes that were rewritten.',
        type: 'counter',
        values: [{ value: this.#repaired + this.#rebuilds }],
      },
    ]
  }
}
