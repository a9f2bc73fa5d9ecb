// Prints the progress, failures, replay commands and statistics of a seed search.
import { mishapText } from './mishap.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { SeedFound } from './seed-run.ts'
import type { SimRequest } from './arguments.ts'

type Wishes = Pick<SimRequest, 'seeds' | 'isJson' | 'isReplay' | 'isBusy'>

/** Violations printed per seed. */
const shownMax = 5

/** Runs in which a checker was inconclusive. */
interface Doubt {
  seeds: number
  readonly first: string
}

export class Report {
  readonly #clock: Clock
  readonly #startMs: number
  readonly #of: Wishes
  /** By checker. */
  readonly #doubts = new Map<string, Doubt>()
  #seeds = 0
  #failed = 0
  #simulatedMs = 0
  #turns = 0

  constructor(clock: Clock, of: Wishes) {
    this.#clock = clock
    this.#startMs = clock.now()
    this.#of = of
  }

  ran({ plan: { seed, mishaps }, flaws, digest, simulatedMs, turns, judgements, file }: SeedFound): void {
    this.#seeds++
    this.#simulatedMs += simulatedMs
    this.#turns += turns
    if (flaws.length > 0) this.#failed++
    const verdicts = judgements.map(({ guarantee, checker, verdict }) => ({ guarantee, checker, ...verdict }))
    for (const { checker, holds, reason } of verdicts)
      if (holds === 'unknown') this.#doubt(checker, `seed ${seed}: ${reason}`)
    if (this.#of.isJson) {
      this.#json({ type: 'seed', seed, digest, simulatedMs, turns, flaws, verdicts })
      if (file !== undefined) this.#json({ type: 'history', file })
      return
    }
    if (this.#of.isReplay) {
      mishaps.forEach((mishap, index) => this.#say(`  ${index + 1}. ${mishapText(mishap)}`))
      for (const { checker, holds, reason } of verdicts) this.#say(`  ${checker} ${holds}: ${reason}`)
    }
    if (flaws.length > 0) this.#say(`seed ${seed} failed:`)
    for (const flaw of flaws.slice(0, shownMax)) this.#say(`  ${flaw}`)
    if (flaws.length > 0) this.#say(`  replay: npm run sim -- ${this.#kind}--replay ${seed}`)
    if (file !== undefined) this.#say(`  history: ${file}`)
    this.#progress()
  }

  /** @param mishaps the numbers of the required faults */
  shrank(seed: number, mishaps: readonly number[]): void {
    if (this.#of.isJson) return this.#json({ type: 'shrunk', seed, mishaps })
    const only = mishaps.length === 0 ? '0' : mishaps.join()
    this.#say(`seed ${seed} minimized: npm run sim -- ${this.#kind}--replay ${seed} --only ${only}`)
  }

  /** @returns the exit code */
  end(): number {
    const ms = this.#clock.now() - this.#startMs
    const figures = {
      seeds: this.#seeds,
      failed: this.#failed,
      seedsPerMinute: Math.round((this.#seeds / ms) * 60_000),
      timesRealTime: Math.round(this.#simulatedMs / ms),
      turnsPerSecond: Math.round((this.#turns / ms) * 1_000),
    }
    const unknown = Object.fromEntries([...this.#doubts].map(([checker, { seeds }]) => [checker, seeds]))
    if (this.#of.isJson) this.#json({ type: 'end', ...figures, unknown })
    else {
      for (const [checker, { seeds, first }] of this.#doubts)
        this.#say(`${checker} was inconclusive for ${seeds} seeds, first in ${first}`)
      this.#say(
        `${figures.seeds} seeds, ${figures.failed} failed; ${figures.seedsPerMinute} a minute, ${figures.timesRealTime} times as fast as real time`,
      )
    }
    return this.#failed === 0 ? 0 : 1
  }

  get #kind(): string {
    return this.#of.isBusy ? '--busy ' : ''
  }

  #doubt(checker: string, why: string): void {
    const known = this.#doubts.get(checker)
    if (known === undefined) this.#doubts.set(checker, { seeds: 1, first: why })
    else known.seeds++
  }

  #json(line: object): void {
    process.stdout.write(`${JSON.stringify(line)}\n`)
  }

  #say(line: string): void {
    if (process.stderr.isTTY) process.stderr.write('\r\u001B[K')
    process.stdout.write(`${line}\n`)
  }

  #progress(): void {
    if (process.stderr.isTTY) process.stderr.write(`\r\u001B[K${this.#seeds} of ${this.#of.seeds} seeds`)
  }
}
