// Tests the HTML, JUnit and console reports of chaos runs.
import { expect, test } from 'vitest'
import { appImpactOf } from '../../../scenarios/chaos/report/app-impact.ts'
import { blackoutsOf } from '../../../scenarios/chaos/report/blackouts.ts'
import { holdsOf } from '../../../scenarios/chaos/report/chaos-report.ts'
import { htmlReport } from '../../../scenarios/chaos/report/html-report.ts'
import { judgeRun } from '../../../scenarios/testing/judge-run.ts'
import { junitReport } from '../../../scenarios/chaos/report/junit-report.ts'
import { planNamed } from '../../../scenarios/chaos/plan/plan-reader.ts'
import { runText } from '../../../scenarios/chaos/run-text.ts'
import { Style } from '../../../node/commands/framework/format/style.ts'
import { timelineOf } from '../../../scenarios/chaos/report/timeline.ts'
import type { ChaosReport } from '../../../scenarios/chaos/report/chaos-report.ts'
import type { RunLog } from '../../../scenarios/testing/history/run-log.ts'

const evil = `<script>alert("1")</script>\u0007`
const handled = (atMs: number, node: string, id: number) =>
  ({ type: 'handled', atMs, node, by: 'r', id, life: node === 'n1.1' ? 1 : 2 }) as const
const log: RunLog = [
  ...[1, 2, 3].map(
    (id) => ({ type: 'sent', atMs: 0, node: 'n1.1', id, from: 'd', to: 'r', seq: id }) as const,
  ),
  handled(10, 'n1.1', 1),
  { type: 'fault', atMs: 100, node: 'run', number: 1, fault: 'kill', phase: 'begin', on: ['n1'] },
  { type: 'gone', atMs: 101, node: 'n1.1' },
  handled(1_100, 'n2.1', 2),
  { type: 'view', atMs: 1_500, node: 'n1.2', view: 4, members: [[1, evil, 'up']] },
  { type: 'fault', atMs: 2_000, node: 'run', number: 1, fault: 'kill', phase: 'end', on: ['n1'] },
  handled(2_100, 'n1.1', 3),
]
const step = { atMs: 0, fault: 'kill', on: 'leader', lastsMs: 10, victims: ['n1'] }
const report: ChaosReport = {
  plan: planNamed('smoke')!,
  seed: evil,
  replay: 'troupe chaos run smoke',
  lastedMs: 3_000,
  steps: [],
  done: [
    { ...step, number: 1, hasBegun: true, trouble: evil },
    { ...step, number: 2, hasBegun: false, trouble: 'it was refused', fault: 'pause' },
  ],
  unavailable: [{ fault: 'loss', why: evil }],
  judgements: judgeRun(log, { askTickMs: 0 }),
  blackouts: blackoutsOf(log),
}

test('a root that handles nothing for a second is a blackout', () => {
  expect(blackoutsOf(log)).toEqual([
    { root: 'r', fromMs: 10, untilMs: 1_100 },
    { root: 'r', fromMs: 1_100, untilMs: 2_100 },
  ])
})

test('the timeline starts at the first fault and shows node downtime', () => {
  const { startMs, rows } = timelineOf(log)
  expect(startMs).toBe(100)
  expect(rows.map(({ name }) => name)).toEqual(['faults of nodes', 'views', 'n1', 'r'])
  expect(rows.find(({ name }) => name === 'n1')?.segments).toEqual([
    { kind: 'off', fromMs: 1, untilMs: 1_400, tells: 'n1.1 has ended' },
  ])
})

test('shows violations first and escapes markup', () => {
  expect(holdsOf(report)).toBe(false)
  const page = htmlReport(report, log)
  expect(page).toContain('<title>broken')
  expect(page).not.toContain('<script')
  expect(page).not.toMatch(/(src|href)="(?!#)|url\(|@import/)
})

test('reports a failed injection without counting it', () => {
  const { blackouts: _, steps: __, ...rest } = report
  const text = runText(
    { ...rest, holds: false, silentMsMax: 0, report: '' },
    new Style({ env: {}, isTerminal: false }),
  )
  expect(text).toContain('a guarantee was broken; 1 fault of 1 kind in')
  expect(text).toContain('fault 2 pause did not happen: it was refused')
  expect(text).toMatch(/^C-SINGLE: .*until 2100 ms$/m)
  expect(htmlReport(report, log)).toContain('1 of 1 kind<')
})

test.each([
  [2, '2 of 12 faults met work in progress, too few to trust a pass. Run "troupe chaos run'],
  [10, '10 of 12 faults met work in progress\n'],
])('says that %i faults met work in progress', (count, expected) => {
  const done = Array.from({ length: 12 }, (_, index) => ({ ...report.done[0], metWork: index < count }))
  const summary = { ...report, done, holds: true, silentMsMax: 0, report: '' }
  expect(runText(summary as never, new Style({ env: {}, isTerminal: false }))).toContain(expected)
})

test('the JUnit report has a failure for each broken guarantee, and skips what is unknown', () => {
  const text = junitReport(report)
  expect(text.match(/<failure/g)).toHaveLength(1)
  expect(text.match(/<skipped/g)).toHaveLength(judgedUnknown())
  expect(text).not.toContain('\u0007')
})

function judgedUnknown(): number {
  return report.judgements.filter(({ verdict }) => verdict.holds === 'unknown').length
}

test.each([
  ['flood', [], false],
  ['flood', [['app-lost', 'till add: mailbox-full']], true],
  ['poison', [['app-kills', '0']], false],
  ['poison', [['app-kills', '2']], true],
  ['tour', [['app-moves', '0']], false],
  ['tour', [['app-moves', '3']], true],
  ['kill', [], true],
])('says whether %s with the notes %j has reached a busy app', (fault, notes, isReached) => {
  const lines = [
    { type: 'fault', atMs: 0, node: 'run', number: 1, fault, phase: 'begin', on: ['n1'] },
    ...notes.map(([kind, why]) => ({ type: 'note', atMs: 1, node: 'n1.1', kind, why })),
  ]
  const app = appImpactOf(lines, { number: 1, fault, metWork: true })
  const run = { ...report, done: [{ ...step, fault, number: 1, hasBegun: true, app }] }
  expect(htmlReport(run, log).includes('did not reach the app')).toBe(!isReached)
  expect(
    runText({ ...run, holds: true, report: 'report.html' }, new Style({ env: {}, isTerminal: false })).split(
      '\n',
    ),
  ).toContain(`${isReached ? 'reached' : 'did not reach'} the app: ${fault}`)
})
