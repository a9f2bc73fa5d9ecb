// Chooses the checks of .ci/run and the long files of .ci/long. The same source always gives the same plan.
import { hash } from 'node:crypto'
import { posix } from 'node:path'
import type { Durations } from './durations.ts'

export interface Source {
  /** Every slow, integration, cluster and long test file, and `scenario NAME` for each scenario. */
  readonly checks: readonly string[]
  /** The paths that have changed lately. */
  readonly changed: readonly string[]
  /** Differs for each state of the source folders. */
  readonly id: string
  readonly durations: Durations
}

export interface Plan {
  readonly core: readonly string[]
  readonly changed: readonly string[]
  readonly rotating: readonly string[]
}

/** The files that every run has, beside the unit tests: one or two for each thing that users meet first. */
export const core: readonly string[] = [
  'test/docs.integration.test.ts',
  'test/docs/readme.integration.test.ts',
  'test/scenarios/built-in-scenarios.integration.test.ts',
  'test/node/cli/main.integration.test.ts',
  'test/node/journal/killed/killed.integration.test.ts',
  'test/node/server/closed/every-way-in.integration.test.ts',
  'test/node/features/sql/sql.integration.test.ts',
  'test/node/inspector/browser.integration.test.ts',
  'test/compatibility/released-folders.alone.integration.test.ts',
  'test/compatibility/released-apps.alone.integration.test.ts',
  'test/node/cluster/system.alone.integration.test.ts',
  'test/node/stores/postgres/cluster.alone.integration.test.ts',
]

/** The gate is planned for 21 minutes, of which the static checks, the unit tests and the core take 13. */
export const optionalSeconds: number = 8 * 60
/** The rotation gets the rest. */
export const changedSecondsMax: number = 6 * 60
/** The number of checks that run at the same time, unless they need the machine for themselves. */
export const lanes = 2

/**
 * The second of the gate, not counting its installs, after which a part starts no further check. That is minute 22, but
 * a slow machine, whose core ends later, still tests what has changed and gives the rotation a turn.
 */
export function lastStartOf(part: keyof Plan, beginSeconds: number): number {
  const secondsMin = { core: Infinity, changed: 3 * 60, rotating: 60 }
  return Math.max(22 * 60, beginSeconds + secondsMin[part])
}

export const isScenario = (check: string): boolean => check.startsWith('scenario ')
export const isLong = (check: string): boolean => check.endsWith('.long.test.ts')
export const runsAlone = (check: string): boolean =>
  isScenario(check) || isLong(check) || check.includes('.alone.')

/** The time that a check adds to a run. One that has never passed gets an estimate for its tier. */
export function costOf(check: string, durations: Durations): number {
  const estimate = isLong(check) ? 240 : runsAlone(check) ? 90 : 40
  return (durations.get(check)?.seconds ?? estimate) / (runsAlone(check) ? 1 : lanes)
}

export function planGate(source: Source): Plan {
  const cost = (check: string): number => costOf(check, source.durations)
  const taken = new Set(core)
  let spent = 0
  const take = (candidates: readonly string[], untilSeconds: number): string[] =>
    candidates.filter((check) => {
      if (taken.has(check) || spent + cost(check) > untilSeconds) return false
      taken.add(check)
      spent += cost(check)
      return true
    })

  const checks = shuffled(source.checks, source.id)
  const edited = checks
    .filter((check) => source.changed.includes(check))
    .toSorted((a, b) => cost(a) - cost(b))
  const ofFolders = inTurn(checksByFolder(source, checks)).filter((check) => !isLong(check))
  const changed = take([...edited, ...ofFolders], changedSecondsMax)
  return { core, changed, rotating: take(checks, optionalSeconds) }
}

/**
 * The long files of the changed folders, and then `others` more, those with the oldest pass first.
 * @param ageOf how many commits ago a check last passed
 */
export function planLong(source: Source, others: number, ageOf: (check: string) => number): string[] {
  const long = source.checks.filter(isLong)
  const ofFolders = new Set(checksByFolder(source, source.checks).flat())
  const changed = long.filter((check) => ofFolders.has(check) || source.changed.includes(check))
  const rest = long.filter((check) => !changed.includes(check)).toSorted((a, b) => ageOf(b) - ageOf(a))
  return [...changed, ...rest.slice(0, others)]
}

/**
 * `test/` mirrors the source, so a changed file selects the checks of its folder, or else of the nearest folder above
 * it that has any. A file in `test/` or at the top, such as the lock file, belongs to no folder.
 */
function checksByFolder({ changed, id }: Source, checks: readonly string[]): string[][] {
  const byFolder = new Map<string, string[]>()
  for (const path of changed) {
    for (let folder = posix.dirname(path); folder !== '.'; folder = posix.dirname(folder)) {
      const scenario = folder.replace('scenarios/stories/', 'scenario ')
      const own = checks.filter((check) => check === scenario || check.startsWith(`test/${folder}/`))
      if (own.length === 0) continue
      byFolder.set(folder, own)
      break
    }
  }
  return shuffled([...byFolder.keys()], id).map((folder) => byFolder.get(folder) ?? [])
}

/** The first of each list, then the second of each, and so on. */
function inTurn(lists: readonly string[][]): string[] {
  return lists
    .flatMap((list) => list.map((check, turn) => ({ check, turn })))
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ check }) => check)
}

function shuffled(names: readonly string[], seed: string): string[] {
  return names
    .map((name) => ({ name, rank: hash('sha1', `${seed} ${name}`) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ name }) => name)
}
