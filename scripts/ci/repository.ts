// What the planner needs to know from git.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, globSync } from 'node:fs'
import { dirname } from 'node:path'
import { durationsPath, readDurations } from './durations.ts'
import type { Source } from './plan.ts'

/** Has a test for each scenario, or only for the one that `TEST_SCENARIO` names. */
export const scenarioFile = 'test/scenarios/shipped.long.test.ts'

const sourceFolders = ['runtime', 'supervisors', 'transports', 'node', 'actors', 'scenarios']
const recentSeconds = 4 * 3_600

function git(...args: string[]): string[] {
  return execFileSync('git', args, { encoding: 'utf8', maxBuffer: 2 ** 28 })
    .split('\n')
    .filter(Boolean)
}

export const head = (): string => git('rev-parse', '--short=8', 'HEAD').join()

/** The last commit that is four hours older than `HEAD`; `HEAD` itself in a clone without one. */
export function recentBase(): string {
  const headSeconds = Number(git('log', '-1', '--format=%ct')[0])
  return git('rev-list', '-1', `--before=@${headSeconds - recentSeconds}`, 'HEAD')[0] ?? 'HEAD'
}

/** @param base the commit since which a path counts as changed */
export function readSource(base: string): Source {
  const files = git('ls-files', '--cached', '--others', '--exclude-standard', 'test').filter(
    (path) => /\.(slow|integration|long)\.test\.ts$/.test(path) && path !== scenarioFile && existsSync(path),
  )
  const scenarios = globSync('*/play.ts', { cwd: 'scenarios/stories' }).map(
    (path) => `scenario ${dirname(path)}`,
  )
  return {
    checks: [...files, ...scenarios].toSorted(),
    changed: git('diff', '--name-only', base),
    id: git('rev-parse', ...sourceFolders.map((folder) => `HEAD:${folder}`)).join(),
    durations: readDurations(),
  }
}

const succeeds = (...args: string[]): boolean => spawnSync('git', args).status === 0

/** How many commits `HEAD` has that this one lacks. An unknown commit is older than any other. */
export function commitsSince(commit: string | undefined): number {
  if (commit === undefined || !succeeds('cat-file', '-e', commit)) return Number.MAX_SAFE_INTEGER
  return Number(git('rev-list', '--count', `${commit}..HEAD`)[0])
}

/** Whether a pass on this commit still counts: it has today's files, or it is `since` or a later commit. */
export function isCurrent(commit: string, since: string | undefined): boolean {
  if (since !== undefined) return succeeds('merge-base', '--is-ancestor', since, commit)
  return succeeds('diff', '--quiet', commit, '--', '.', `:!${durationsPath}`)
}
