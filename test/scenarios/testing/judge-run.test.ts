// Tests that `judgeRun` detects violations in a run log.
import { expect, test } from 'vitest'
import { inOrder, readRunLog, runLineText } from '../../../scenarios/testing/history/run-log.ts'
import { judgeRun } from '../../../scenarios/testing/judge-run.ts'
import type { RunLine } from '../../../scenarios/testing/history/run-log.ts'

function sent(id: number, atMs: number): RunLine {
  return { type: 'sent', atMs, node: 'a.1', id, from: 'd', to: 'r', seq: id }
}

function handled(
  id: number,
  at: { readonly atMs: number; readonly node: string; readonly epoch: number },
): RunLine[] {
  const line = { ...at, by: 'r', id, life: 1 }
  return [
    { type: 'received', ...line },
    { type: 'handled', ...line },
  ]
}

function brokenIn(lines: readonly RunLine[]): string[] {
  const judgements = judgeRun(inOrder(lines), { askTickMs: 100 })
  return judgements.flatMap(({ checker, verdict }) => (verdict.holds === false ? [checker] : []))
}

const twoHandled = [
  ...[1, 2, 3].map((id) => sent(id, 0)),
  ...handled(1, { atMs: 1, node: 'a.1', epoch: 1 }),
  ...handled(2, { atMs: 2, node: 'b.1', epoch: 2 }),
]

test('detects overlapping incarnations on two nodes', () => {
  expect(brokenIn(twoHandled)).toEqual([])
  expect(brokenIn([...twoHandled, ...handled(3, { atMs: 3, node: 'a.1', epoch: 1 })])).toEqual(['C-SINGLE'])
})

test('a message that is handled after a later one of its sender is out of order', () => {
  const late = [
    ...handled(2, { atMs: 1, node: 'a.1', epoch: 1 }),
    ...handled(1, { atMs: 2, node: 'a.1', epoch: 1 }),
  ]
  expect(brokenIn([sent(1, 0), sent(2, 0), ...late])).toEqual(['C-FIFO'])
})

test('detects different members in the same view', () => {
  const view = (node: string, name: string): RunLine => ({
    type: 'view',
    atMs: 1,
    node,
    view: 7,
    members: [[1, name, 'up']],
  })
  expect(brokenIn([view('a.1', 'a'), view('b.1', 'a')])).toEqual([])
  expect(brokenIn([view('a.1', 'a'), view('b.1', 'b')])).toEqual(['C-VIEW'])
})

const up = (view: number, names: readonly string[], atMs: number): RunLine => ({
  type: 'view',
  atMs,
  node: 'a.1',
  view,
  members: names.map((name, index) => [index + 1, name, 'up']),
})

test.each([
  ['nothing', [], true],
  ['a kill', [{ type: 'gone', atMs: 1_000, node: 'c.1' }], false],
  ['the kill of another', [{ type: 'gone', atMs: 1_000, node: 'b.1' }], true],
  ['a pause that is borne', struck('pause', 1_000, 1_400), true],
  ['a longer one', struck('pause', 1_000, 1_900), false],
  ['a time of day that jumps', struck('clock-jump', 1_000, 9_000), true],
  ['a cut between any two', struck('bridge', 1_000, 1_900, 'b'), false],
  ['one that was healed long ago', struck('bridge', -90_000, -80_000), true],
  [
    'a machine that was busy',
    [{ type: 'note', atMs: 2_500, node: 'c.1', kind: 'node-still', why: '1900' }],
    false,
  ],
] satisfies [string, RunLine[], boolean][])(
  'checks for a false removal after %s',
  (_what, lines, isFalse) => {
    const views = [up(1, ['a', 'b', 'c'], -100_000), up(2, ['a', 'b'], 2_000)]
    expect(brokenIn([...views, ...lines])).toEqual(isFalse ? ['C-ACCURACY'] : [])
    // Removals during the final shutdown are ignored.
    expect(brokenIn([...views, ...lines, { type: 'quiet', atMs: 1_990, node: 'run' }])).toEqual([])
  },
)

function struck(fault: string, fromMs: number, untilMs: number, on = 'c'): RunLine[] {
  const line = { type: 'fault', node: 'run', number: 1, fault, on: [on] } as const
  return [
    { ...line, atMs: fromMs, phase: 'begin' },
    { ...line, atMs: untilMs, phase: 'end' },
  ]
}

test('an uncompleted ask is a violation unless its node died', () => {
  const asked: RunLine = { type: 'asked', atMs: 1, node: 'a.1', id: 1, timeoutMs: 10 }
  const quiet: RunLine = { type: 'quiet', atMs: 500, node: 'run' }
  expect(brokenIn([sent(1, 0), asked, quiet])).toEqual(['C-ASK'])
  expect(brokenIn([sent(1, 0), asked, { type: 'gone', atMs: 5, node: 'a.1' }, quiet])).toEqual([])
})

test('a message without an outcome is a violation unless a loss followed it', () => {
  const account = { accepted: 0, handled: 0, waiting: 0, stashed: 0, inHand: 0, dead: 0, refused: 0 }
  const books: RunLine = { type: 'books', atMs: 400, node: 'run', path: '', account }
  const quiet: RunLine = { type: 'quiet', atMs: 500, node: 'run' }
  const gone = (atMs: number): RunLine => ({ type: 'gone', atMs, node: 'a.1' })
  expect(brokenIn([sent(1, 5), books, quiet])).toEqual(['C-ACCOUNT'])
  expect(brokenIn([sent(1, 5), gone(4), books, quiet])).toEqual(['C-ACCOUNT'])
  expect(brokenIn([sent(1, 5), books, quiet, gone(600)])).toEqual(['C-ACCOUNT'])
  expect(brokenIn([sent(1, 5), gone(6), books, quiet])).toEqual([])
})

test('a slow ask during a move is a violation unless a fault was active', () => {
  const moving: RunLine = { type: 'moving', atMs: 1, node: 'a.1', root: 'r' }
  const asked: RunLine = { type: 'asked', atMs: 1, node: 'a.1', id: 1, timeoutMs: 900 }
  const answered = (atMs: number): RunLine => ({ type: 'answered', atMs, node: 'a.1', id: 1, how: 'fault' })
  const fault: RunLine = {
    type: 'fault',
    atMs: 2,
    node: 'run',
    number: 1,
    fault: 'kill',
    phase: 'begin',
    on: ['b'],
  }
  const verdict = (...lines: RunLine[]): unknown =>
    judgeRun(inOrder(lines), { askTickMs: 1, blackoutMsMax: 50 }).find(
      ({ checker }) => checker === 'C-BLACKOUT',
    )?.verdict.holds
  expect(verdict(moving, asked, answered(51))).toBe(true)
  expect(verdict(moving, asked, answered(52))).toBe(false)
  expect(verdict(moving, asked, fault, answered(52))).toBe('unknown')
})

test('a watcher must be notified once unless its node died', () => {
  const watched: RunLine = { type: 'watched', atMs: 1, node: 'a.1', watch: 1, watcher: 'a.1', target: 'r' }
  const down: RunLine = { type: 'down', atMs: 2, node: 'a.1', watch: 1, cause: 'stopped' }
  const ended: RunLine = { type: 'ended', atMs: 2, node: 'run', path: 'r', cause: 'stopped' }
  const quiet: RunLine = { type: 'quiet', atMs: 500, node: 'run' }
  expect(brokenIn([watched, down, ended, quiet])).toEqual([])
  expect(brokenIn([watched, down, down, ended, quiet])).toEqual(['C-WATCH'])
  expect(brokenIn([watched, ended, quiet])).toEqual(['C-WATCH'])
  expect(brokenIn([watched, ended, { type: 'gone', atMs: 3, node: 'a.1' }, quiet])).toEqual([])
})

test('detects lost, duplicated and reordered reliable messages, and lost register writes', () => {
  const letters = (taken: readonly string[]): RunLine[] => [
    {
      type: 'letters',
      atMs: 9,
      node: 'a.1',
      by: 'k1',
      sent: ['x', 'y'].map((id) => ({ id, to: 'k2' })),
      taken: [],
    },
    { type: 'letters', atMs: 9, node: 'a.1', by: 'k2', sent: [], taken },
  ]
  expect(brokenIn(letters(['x', 'y']))).toEqual([])
  expect(brokenIn(letters(['x']))).toEqual(['C-ONCE-EFFECT'])
  expect(brokenIn(letters(['x', 'y', 'y']))).toEqual(['C-ONCE-EFFECT', 'C-QUEUE'])
  expect(brokenIn(letters(['y', 'x']))).toEqual(['C-QUEUE'])
  const call = { type: 'call', atMs: 9, node: 'run', client: 'a.1', key: 'k1', outcome: 'ok' } as const
  const write: RunLine = { ...call, call: { type: 'write', value: 5 }, invoked: 0, returned: 1, reply: null }
  const read: RunLine = { ...call, call: { type: 'read' }, invoked: 2, returned: 3, reply: 0 }
  expect(brokenIn([write, read])).toEqual(['C-LIN'])
  expect(brokenIn([write, { ...read, reply: 5 }])).toEqual([])
})

test('acknowledged writes count as lost if no actor responds at the end', () => {
  const acknowledged: RunLine = { type: 'acknowledged', atMs: 1, node: 'a.1', id: 'x', by: 'k1' }
  const quiet: RunLine = { type: 'quiet', atMs: 9, node: 'run' }
  const kept = (lines: readonly RunLine[]): unknown =>
    judgeRun(lines, { askTickMs: 1 }).find(({ checker }) => checker === 'C-KEPT')?.verdict.holds
  expect(kept([acknowledged, quiet])).toBe(false)
  // The actors have not been read back yet.
  expect(kept([acknowledged])).toBe('unknown')
})

test('round-trips a log and ignores an incomplete last line', () => {
  const text = twoHandled.map(runLineText).join('')
  expect(readRunLog(text)).toEqual(twoHandled)
  expect(readRunLog(`${text}{"type":"sent","at`)).toEqual(twoHandled)
})
