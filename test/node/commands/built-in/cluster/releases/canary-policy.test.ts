// The canary policy separates regressions from noise.
import { expect, test } from 'vitest'
import {
  compareOperations,
  hasRootFailed,
} from '../../../../../../node/commands/built-in/cluster/releases/canary-policy.ts'
import { failedExit, KILLED, NODE_LOST, STOPPED } from '../../../../../../runtime/protocol/exit.ts'
import { Fault } from '../../../../../../runtime/faults/fault.ts'
import { emptyCounts } from '../../../../../../runtime/cell/diagnostics/operations.ts'
import { addDuration } from '../../../../../../runtime/cell/diagnostics/handler-latency.ts'

type Counts = readonly [good: number, failed: number, restarts?: number]

/** One root that had these counts when it moved, and has these now. */
function trial(path: string, was: Counts, is: Counts, more = {}) {
  const tally = ([good, failed, restarts = 0]: Counts) => ({
    path,
    definition: 'till',
    good,
    failed,
    restarts,
  })
  return { path, before: tally(was), after: tally(is), exit: undefined, ...more }
}

function row([succeeded, count]: Counts, { name = 'pay', isError = false, ms = 1 } = {}): any {
  const counts = emptyCounts('till', name)
  for (let index = 0; index < succeeded; index++) addDuration(counts.latency, ms, false)
  return { ...counts, succeeded, faults: [{ code: 'x', count, isError }] }
}

test.each<[string, Counts, Counts, boolean]>([
  ['all went well and all fails', [100, 0], [100, 5], true],
  ['all went well and a few have failed', [100, 0], [100, 4], false],
  ['all went well and one in a hundred fails', [100, 0], [1_090, 10], false],
  ['all went well and one in fifty fails', [100, 0], [1_080, 20], true],
  ['one in ten had failed, and does', [900, 100], [1_800, 200], false],
  ['one in ten had failed, and one in four does', [900, 100], [1_650, 350], true],
  ['most had failed, and all do', [40, 60], [40, 160], true],
  ['all had failed, and do', [0, 50], [0, 150], false],
  ['nothing had been sent, and all goes well', [0, 0], [100, 0], false],
  ['nothing had been sent, and all fails', [0, 0], [0, 5], true],
])('where %s: %j, then %j: worse is %j', (_, was, is, isWorse) => {
  const { worse } = compareOperations({
    history: [row(was)],
    old: [],
    canary: [row([is[0] - was[0], is[1] - was[1]])],
  })
  expect(worse.map(({ definition }) => definition)).toEqual(isWorse ? ['till'] : [])
})

test('judges the errors of rare operations together, and a broken one beside a busy one alone', () => {
  const worse = (canary) => compareOperations({ history: [row([250, 0])], old: [], canary }).worse
  const rare = ['a', 'b', 'c', 'd', 'e'].map((name) => row([0, 1], { name, isError: true }))
  expect(worse(rare.slice(1))).toEqual([])
  expect(worse(rare)).toEqual([
    { definition: 'till', before: { good: 250, failed: 0 }, since: { good: 0, failed: 5 } },
  ])
  expect(worse([row([0, 5]), row([5_000, 0], { name: 'read' })])).toHaveLength(1)
})

test('does not blame the canary for an outage that the old version has too', () => {
  expect(
    compareOperations({ history: [row([5_000, 50])], old: [row([0, 50])], canary: [row([0, 50])] }).worse,
  ).toEqual([])
})

test.each([
  [500, []],
  [3_000, ['till pay']],
])('answers in %i ms make these slower: %j', (ms, slower) => {
  expect(
    compareOperations({ history: [row([50, 0])], old: [], canary: [row([50, 0], { ms })] }).slower,
  ).toEqual(slower)
})

const bug = failedExit(new Fault('till-jammed', 'Cannot open', { hint: 'Push.' }))

test.each<[string, any, boolean]>([
  ['goes on', trial('a', [5, 0, 2], [9, 0, 2]), false],
  ['has restarted', trial('a', [5, 0, 2], [9, 1, 3]), true],
  ['has begun anew', trial('a', [5, 0], [3, 0]), true],
  ['has ended as it was to', trial('a', [5, 0], [5, 0], { after: undefined, exit: STOPPED }), false],
  ['has failed for good', trial('a', [5, 0], [5, 0], { after: undefined, exit: bug }), true],
  ['was killed', trial('a', [5, 0], [5, 0], { after: undefined, exit: KILLED }), true],
  ['was lost with its node', trial('a', [5, 0], [0, 0], { exit: NODE_LOST }), true],
  ['cannot be found', trial('a', [5, 0], [5, 0], { after: undefined }), true],
  ['was not known before', trial('a', [5, 0], [5, 50, 3], { before: undefined }), false],
])('classifies a root that %s: %#', (_, one, hasFailed) => {
  expect(hasRootFailed(one.before, one.after, one.exit)).toBe(hasFailed)
})
