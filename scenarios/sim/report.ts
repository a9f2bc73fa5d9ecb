// Prints the progress, failures, replay commands and statistics of a seed search.
import { describeInjectedFault } from './injected-fault.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { SeedResult } from './seed-run.ts'
import type { SimRequest } from './arguments.ts'

type ReportOptions = Pick<
  SimRequest,
  'seeds' | 'isJson' | 'isReplay' | 'workload' | 'hasSickNodes' | 'checksMargin'
>

/** Violations printed per seed. */
const shownMax = 5

/** Runs in which a checker was inconclusive. */
interface Inconclusive {
  seeds: number
  readonly first: string
}

export class Report {
  readonly #clock: Clock
  readonly #startMs: number
  readonly #options: ReportOptions
  /** By checker. */
  readonly #inconclusive = new Map<string, Inconclusive>()
  #seeds = 0
  #failed = 0
  #simulatedMs = 0
  #turns = 0

  constructor(clock: Clock, of: ReportOptions) {
    this.#clock = clock
    this.#startMs = clock.now()
    this.#options = of
  }

  ran({ plan: { seed, mishaps }, flaws, digest, simulatedMs, turns, judgements, file }: SeedResult): void {
    this.#seeds++
    this.#simulatedMs += simulatedMs
    this.#turns += turns
    if (flaws.length > 0) this.#failed++
    const verdicts = judgements.map(({ guarantee, checker, verdict }) => ({ guarantee, checker, ...verdict }))
    for (const { checker, holds, reason } of verdicts)
      if (holds === 'unknown') this.#countInconclusive(checker, `seed ${seed}: ${reason}`)
    if (this.#options.isJson) {
      this.#json({ type: 'seed', seed, digest, simulatedMs, turns, flaws, verdicts })
      if (file !== undefined) this.#json({ type: 'history', file })
      return
    }
    if (this.#options.isReplay) {
      mishaps.forEach((injected, index) => this.#print(`  ${index + 1}. ${describeInjectedFault(injected)}`))
      for (const { checker, holds, reason } of verdicts) this.#print(`  ${checker} ${holds}: ${reason}`)
    }
    if (flaws.length > 0) this.#print(`seed ${seed} failed:`)
    for (const violation of flaws.slice(0, shownMax)) this.#print(`  ${violation}`)
    if (flaws.length > 0) this.#print(`  replay: npm run sim -- ${this.#kind}--replay ${seed}`)
    if (file !== undefined) this.#print(`  history: ${file}`)
    this.#progress()
  }

  /** @param mishaps the numbers of the required faults */
  shrank(seed: number, mishaps: readonly number[]): void {
    if (this.#options.isJson) return this.#json({ type: 'shrunk', seed, mishaps })
    const only = mishaps.length === 0 ? '0' : mishaps.join()
    this.#print(`seed ${seed} minimized: npm run sim -- ${this.#kind}--replay ${seed} --only ${only}`)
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
    const unknown = Object.fromEntries(
      [...this.#inconclusive].map(([checker, { seeds }]) => [checker, seeds]),
    )
    if (this.#options.isJson) this.#json({ type: 'end', ...figures, unknown })
    else {
      for (const [checker, { seeds, first }] of this.#inconclusive)
        this.#print(`${checker} was inconclusive for ${seeds} seeds, first in ${first}`)
      this.#print(
        `${figures.seeds} seeds, ${figures.failed} failed; ${figures.seedsPerMinute} a minute, ${figures.timesRealTime} times as fast as real time`,
      )
    }
    return this.#failed === 0 ? 0 : 1
  }

  get #kind(): string {
    return (
      (this.#options.workload === undefined ? '' : `--workload ${this.#options.workload} `) +
      (this.#options.hasSickNodes === true ? '--sick ' : '') +
      (this.#options.checksMargin === true ? '--margin ' : '')
    )
  }

  #countInconclusive(checker: string, why: string): void {
    const known = this.#inconclusive.get(checker)
    if (known === undefined) this.#inconclusive.set(checker, { seeds: 1, first: why })
    else known.seeds++
  }

  #json(line: object): void {
    process.stdout.write(`${JSON.stringify(line)}\n`)
  }

  #print(line: string): void {
    if (process.stderr.isTTY) process.stderr.write('\r\u001B[K')
    process.stdout.write(`${line}\n`)
  }

  #progress(): void {
    if (process.stderr.isTTY) process.stderr.write(`\r\u001B[K${this.#seeds} of ${this.#options.seeds} seeds`)
  }
}
