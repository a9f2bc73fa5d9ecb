// Writes a run's HTML report, JUnit report, history and replayable plan.
import { blackoutsOf } from './blackouts.ts'
import { holdsOf } from './chaos-report.ts'
import { htmlReport } from './html-report.ts'
import { join, resolve } from 'node:path'
import { junitReport } from './junit-report.ts'
import { runLineText } from '../../testing/history/run-log.ts'
import { SystemDisk } from '../../../node/platform/system/system-disk.ts'
import type { ChaosReport, RunSummary } from './chaos-report.ts'
import type { RunLog } from '../../testing/history/run-log.ts'

const reportFile = 'report.html'

/** Replaces existing files. @returns the console summary @throws {Fault} `disk-failed` */
export async function writeReports(
  outcome: Omit<ChaosReport, 'blackouts'>,
  log: RunLog,
  out: string,
): Promise<RunSummary> {
  const report = { ...outcome, blackouts: blackoutsOf(log) }
  const folder = resolve(out)
  const disk = new SystemDisk()
  for (const [name, text] of filesOf(report, log)) await disk.replace(join(folder, name), text)
  const { blackouts, steps: _, ...answer } = report
  const silentMsMax = blackouts.reduce((ms, { fromMs, untilMs }) => Math.max(ms, untilMs - fromMs), 0)
  return { holds: holdsOf(report), ...answer, silentMsMax, report: join(folder, reportFile) }
}

function filesOf(report: ChaosReport, log: RunLog): (readonly [name: string, text: string])[] {
  const { plan, steps } = report
  return [
    [reportFile, htmlReport(report, log)],
    ['junit.xml', junitReport(report)],
    ['history.ndjson', log.map(runLineText).join('')],
    ['plan.json', `${JSON.stringify({ ...plan, steps }, null, 2)}\n`],
  ]
}
