// Runs the planned checks of .ci/run: gate.ts REPORTS ELAPSED_SECONDS. Without arguments, prints the plan.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { lastStartOf, planGate } from './plan.ts'
import { readSource, recentBase } from './repository.ts'
import { runChecks } from './runner.ts'

const source = readSource(recentBase())
const plan = planGate(source)
const [reports, elapsed] = process.argv.slice(2)

if (reports === undefined) {
  process.stdout.write(`${JSON.stringify(plan, undefined, 2)}\n`)
} else {
  const seconds = (): number => Number(elapsed) + process.uptime()
  const leftOut = new Set(source.checks)
  for (const part of ['core', 'changed', 'rotating'] as const) {
    process.stdout.write(`\n${part}: ${plan[part].length} planned\n`)
    const lastStart = lastStartOf(part, seconds())
    await runChecks(plan[part], {
      reports,
      durations: source.durations,
      mayStart: () => seconds() < lastStart,
      ended({ check, outcome }) {
        leftOut.delete(check)
        if (outcome === 'failed') process.exitCode = 1
      },
    })
  }
  const late = [...plan.changed, ...plan.rotating].filter((check) => leftOut.has(check))
  const lines = [
    ...late.map((check) => `planned, but not started in time: ${check}`),
    `Left out ${leftOut.size} of ${source.checks.length} test files and scenarios, which .ci/long runs.`,
  ]
  writeFileSync(join(reports, 'left-out.txt'), `${lines.join('\n')}\n`)
}
