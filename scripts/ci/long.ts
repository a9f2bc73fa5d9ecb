// The bookkeeping of .ci/long. Checks that have passed on today's files, or since the commit $SINCE, are not repeated.
//   long.ts files|scenarios|releases|tests|all-tests REPORTS   runs the test files of a part
//   long.ts has-passed NAME, long.ts record NAME SECONDS       for the checks that are commands
//   long.ts libraries, long.ts library-tests                   lists the optional libraries, or their tests
import { existsSync } from 'node:fs'
import { previous } from '../../test/compatibility/releases.ts'
import { readDurations, writeDurations } from './durations.ts'
import { libraryTests } from './libraries.ts'
import { isLong, isScenario, planLong } from './plan.ts'
import { commitsSince, head, isCurrent, readSource } from './repository.ts'
import { runChecks } from './runner.ts'

/** How many long files of unchanged folders a release runs. */
const unchangedFiles = 15

const [action, name = '', measured] = process.argv.slice(2)

function hasPassed(check: string): boolean {
  const pass = readDurations().get(check)
  return pass !== undefined && isCurrent(pass.commit, process.env['SINCE'])
}

/** Also forgets the files that have been moved or deleted. */
function record(check: string, seconds: number): void {
  const kept = [...readDurations()].filter(([one]) => !one.startsWith('test/') || existsSync(one))
  writeDurations(new Map(kept).set(check, { seconds, commit: head() }))
}

const isUpgrade = (check: string): boolean => isLong(check) && check.startsWith('test/compatibility/')

function checksOf(part: string | undefined): string[] {
  const source = readSource(previous)
  const ageOf = (check: string): number => commitsSince(source.durations.get(check)?.commit)
  if (part === 'files') return source.checks.filter((check) => !isLong(check) && !isScenario(check))
  if (part === 'scenarios') return source.checks.filter(isScenario)
  if (part === 'releases') return source.checks.filter(isUpgrade)
  const others = part === 'all-tests' ? source.checks.length : unchangedFiles
  return planLong(source, others, ageOf).filter((check) => !isUpgrade(check))
}

if (action === 'has-passed') process.exitCode = hasPassed(name) ? 0 : 1
else if (action === 'record') record(name, Number(measured))
else if (action === 'libraries') process.stdout.write(Object.keys(libraryTests).join('\n'))
else if (action === 'library-tests')
  process.stdout.write([...new Set(Object.values(libraryTests).flat())].join('\n'))
else {
  const checks = checksOf(action)
  const open = checks.filter((check) => !hasPassed(check))
  process.stdout.write(`${checks.length - open.length} of ${checks.length} have passed already.\n`)
  await runChecks(open, {
    reports: name,
    durations: readDurations(),
    mayStart: () => true,
    ended({ check, outcome, seconds }) {
      if (outcome === 'passed') record(check, seconds)
      if (outcome === 'failed') process.exitCode = 1
    },
  })
}
