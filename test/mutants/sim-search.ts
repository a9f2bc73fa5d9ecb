// Selects simulator mutants, searches for seeds that detect them, and formats the results.
import type { Mutant } from './mutant.ts'

/** The first failing seed and its violation. */
export interface FailedRun {
  readonly seed: number
  readonly flaw: string
}

/** Runs a range of seeds until one fails; undefined if none does. */
export type RunSeeds = (from: number, count: number) => FailedRun | undefined

/** The result for one mutant. */
export interface Search {
  readonly name: string
  /** Undefined if the mutant survived. */
  readonly caught: FailedRun | undefined
}

export interface Sample {
  /** Empty selects all. */
  readonly names: readonly string[]
  /** Selects every nth mutant. */
  readonly every: number
  /** `every` consecutive offsets cover all mutants. */
  readonly offset: number
}

/** @throws {Error} if a name is unknown or the selection is empty */
export function sampleOf(all: readonly Mutant[], { names, every, offset }: Sample): readonly Mutant[] {
  const strange = names.find((name) => all.every((mutant) => mutant.name !== name))
  if (strange !== undefined) throw new Error(`"${strange}" is no planted bug of the simulator`)
  const chosen = all.filter(
    ({ name }, index) => index % every === offset % every && (names.length === 0 || names.includes(name)),
  )
  if (chosen.length === 0) throw new Error('no planted bug was chosen')
  return chosen
}

/**
 * A failing seed counts only if it passes without the mutant.
 * @param innocent runs the unmodified tree @throws {Error} if the seed also fails there
 */
export function checkInnocent({ seed }: FailedRun, innocent: RunSeeds): void {
  const own = innocent(seed, 1)
  if (own !== undefined) throw new Error(`without any planted bug seed ${seed} fails: ${own.flaw}`)
}

/** The median seeds to detection; undefined if no mutant was detected. */
export function medianSeeds(searches: readonly Search[]): number | undefined {
  const seeds = searches.flatMap(({ caught }) => (caught === undefined ? [] : [caught.seed]))
  return seeds.toSorted((a, b) => a - b)[Math.floor((seeds.length - 1) / 2)]
}

/** Formats a Markdown table. */
export function tableOf(searches: readonly Search[]): string {
  const rows = searches.map(({ name, caught }) => {
    const flaw = caught?.flaw.split('\n')[0]?.slice(0, 160).replaceAll('|', '\\|')
    return `| ${name} | ${caught?.seed ?? 'none'} | ${flaw ?? 'not seen'} |`
  })
  return ['| planted bug | seeds | seen as |', '| --- | ---: | --- |', ...rows].join('\n')
}
