// Tests the lifecycle checkers with valid and invalid histories.
import { describe, expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { checkSupervision } from '../../../../scenarios/testing/checkers/check-supervision.ts'
import { checkTree } from '../../../../scenarios/testing/checkers/check-tree.ts'
import { LifecycleRecorder } from '../../../../scenarios/testing/history/lifecycle-recorder.ts'
import { childSpec, supervisionSpec } from '../../../../supervisors/supervision-spec.ts'
import { at, Family } from '../../../supervisors/tree/fixtures.ts'
import type { ChildOptions, SupervisionSpec } from 'troupe'
import type {
  Failed,
  LifecycleEntry,
  LifecycleHistory,
} from '../../../../scenarios/testing/history/lifecycle-history.ts'
import type { Verdict } from '../../../../scenarios/testing/checkers/verdict.ts'

const spawned = (
  id: number,
  parent = 0,
  more: { readonly child?: ChildOptions; readonly supervision?: Partial<SupervisionSpec> } = {},
): LifecycleEntry => ({
  type: 'spawned',
  id,
  parent,
  path: `n${id}`,
  child: childSpec(more.child ?? {}),
  supervision: supervisionSpec(more.supervision ?? {}),
  atMs: 0,
})
const failed = (id: number, atMs = 0, more: Partial<Failed> = {}): LifecycleEntry => ({
  type: 'failed',
  id,
  atMs,
  directive: 'restart',
  isLast: false,
  ...more,
})
const restarted = (id: number, atMs = 0): LifecycleEntry => ({ type: 'restarted', id, atMs })
const ended = (id: number, atMs = 0): LifecycleEntry => ({ type: 'ended', id, atMs, cause: 'stopped' })
const escalated = (id: number, atMs = 0): LifecycleEntry => ({
  type: 'escalated',
  id,
  atMs,
  code: 'restarts-exhausted',
})
const backoff = (id: number, attempt: number): LifecycleEntry => ({ type: 'backoff', id, atMs: 0, attempt })
const halted = (id: number, by: 'itself' | 'sibling' | 'order' = 'sibling', atMs = 0): LifecycleEntry => ({
  type: 'halted',
  id,
  by,
  cause: 'stopped',
  atMs,
})
/** A failure and what is usually decided. */
const hiccup = (id: number, atMs: number): LifecycleEntry[] => [failed(id, atMs), restarted(id, atMs)]

const group = (strategy: 'one-for-all' | 'rest-for-one'): LifecycleEntry[] => [
  spawned(1, 0, { supervision: { strategy } }),
  ...[2, 3, 4].map((id) => spawned(id, 1)),
]
const all = group('one-for-all')
const rest = group('rest-for-one')
const house = [spawned(1), spawned(2, 1), spawned(3, 1)]
const ends = [ended(3), ended(2), ended(1)]

type Case = readonly [name: string, story: LifecycleHistory, holds: Verdict['holds'], reason?: string]

function cases(name: string, check: (story: LifecycleHistory) => Verdict, table: readonly Case[]): void {
  describe(name, () => {
    for (const [what, story, holds, reason = ''] of table) {
      test(`${what}: ${String(holds)}`, () => {
        const verdict = check(story)
        expect(verdict.holds, verdict.reason).toBe(holds)
        expect(verdict.reason).toContain(reason)
      })
    }
  })
}

cases('C-TREE', checkTree, [
  ['nothing', [], 'unknown'],
  ['children that end before their parent', [...house, ...ends], true],
  [
    'a child that outlives its parent',
    [...house, ended(3), ended(1), ended(2)],
    false,
    'ends while its child "n2" lives',
  ],
  [
    'a child that outlives a life of its parent',
    [...house, failed(1), restarted(1)],
    false,
    'begins again while "n2"',
  ],
  [
    'a child that outlives a halted life',
    [...house, ended(3), halted(1, 'order')],
    false,
    'is halted while "n2"',
  ],
  ['a child of an unknown parent', [spawned(2, 1)], false, 'unknown parent'],
  ['a child of who has ended', [spawned(1), ended(1), spawned(2, 1)], false, 'has ended'],
  ['a child of who is down', [spawned(1), failed(1), spawned(2, 1)], false, 'is down'],
  ['an actor that is spawned twice', [spawned(1), spawned(1)], false, 'twice'],
  ['an actor that ends twice', [spawned(1), ended(1), ended(1)], false, 'has ended before'],
  [
    'one that begins while its parent is down',
    [...house, failed(2), failed(1), restarted(2)],
    false,
    'its parent is down',
  ],
  ['one for one, a sibling that goes along', [...house, failed(2), halted(3)], false, 'one for one'],
  [
    'one for all, in reverse and in order',
    [
      ...all,
      failed(3),
      halted(4),
      halted(2),
      restarted(2),
      restarted(3),
      restarted(4),
      ...[4, 3, 2, 1].map((id) => ended(id)),
    ],
    true,
  ],
  [
    'one for all, halted in the wrong order',
    [...all, failed(3), halted(2), halted(4)],
    false,
    'began before it',
  ],
  [
    'one for all, begun in the wrong order',
    [...all, failed(3), halted(4), halted(2), restarted(3), restarted(2)],
    false,
    'that is behind it',
  ],
  [
    'one for all, a sibling omitted',
    [...all, failed(3), halted(4), restarted(3)],
    false,
    '"n2" has been halted',
  ],
  [
    'one for all, a begin before the last halt',
    [...all, failed(3), halted(4), restarted(4)],
    false,
    'begins before "n2"',
  ],
  [
    'rest for one, those before left alone',
    [...rest, failed(3), halted(4), restarted(3), restarted(4), ...[4, 3, 2, 1].map((id) => ended(id))],
    true,
  ],
  ['rest for one, a sibling omitted', [...rest, failed(3), restarted(3)], false, 'begins before "n4"'],
  [
    'a sibling that has ended meanwhile need not be halted',
    [...all, failed(3), ended(4), halted(2), restarted(2), restarted(3), ended(3), ended(2), ended(1)],
    true,
  ],
  [
    'a requested stop affects no sibling',
    [
      ...all,
      failed(3, 0, { isLast: true }),
      failed(4),
      halted(2),
      ended(3),
      restarted(2),
      restarted(4),
      ended(4),
      ended(2),
      ended(1),
    ],
    true,
  ],
])

const judge = (story: LifecycleHistory): Verdict => checkSupervision(story, true)

cases('C-SUP', judge, [
  ['nothing', [], 'unknown'],
  ['a failure that is decided', [spawned(1), failed(1), restarted(1)], true],
  ['a failure that ends the actor', [spawned(1), failed(1), ended(1)], true],
  ['a failure without a directive', [spawned(1), failed(1)], false, 'nothing was decided'],
  [
    'a failure that is decided twice',
    [spawned(1), failed(1), restarted(1), restarted(1)],
    false,
    'was not down',
  ],
  ['two failures of one life', [spawned(1), failed(1), failed(1)], false, 'down by failure already'],
  ['a restart out of nothing', [spawned(1), restarted(1)], false, 'was not down'],
  [
    'a start out of nothing',
    [spawned(1), { type: 'started', id: 1, atMs: 0 }, { type: 'started', id: 1, atMs: 0 }],
    false,
    'started twice',
  ],
  ['a life after the end', [spawned(1), ended(1), restarted(1)], false, 'is not there'],
  [
    'a temporary actor that comes back',
    [spawned(1, 0, { child: { restart: 'temporary' } }), failed(1), restarted(1)],
    false,
    'is temporary',
  ],
  [
    'a temporary actor that comes back with a sibling',
    [spawned(1, 0, { child: { restart: 'temporary' } }), halted(1), restarted(1)],
    false,
    'temporary',
  ],
  [
    'a transient actor that comes back from a stop',
    [spawned(1), halted(1, 'itself'), restarted(1)],
    false,
    'is transient',
  ],
  [
    'a temporary actor that comes back by order',
    [spawned(1, 0, { child: { restart: 'temporary' } }), halted(1, 'order'), restarted(1)],
    true,
  ],
  [
    'one that comes back although it was told to stop',
    [spawned(1), failed(1, 0, { isLast: true }), restarted(1)],
    false,
    'was to end',
  ],
  [
    'one that comes back although the rules say stop',
    [spawned(1), failed(1, 0, { directive: 'stop' }), restarted(1)],
    false,
    'was to end',
  ],
  [
    'as many restarts as the budget allows',
    [
      ...house,
      ...[0, 1, 2].flatMap((atMs) => hiccup(2, atMs)),
      ...[5_001, 5_002, 5_003].flatMap((atMs) => hiccup(3, atMs)),
    ],
    true,
  ],
  [
    'one restart too many',
    [...house, ...[0, 1, 4_998].flatMap((atMs) => hiccup(2, atMs)), ...hiccup(3, 4_999)],
    false,
    '4 restarts within 4999 ms',
  ],
  [
    'restarts over the budget by order, with siblings and with a backoff',
    [
      ...house,
      spawned(4, 1, { child: { backoff: {} } }),
      ...Array.from({ length: 9 }, () => [
        halted(2, 'order'),
        restarted(2),
        halted(3),
        restarted(3),
        failed(4),
        restarted(4),
      ]).flat(),
    ],
    true,
  ],
  [
    'a budget that starts anew with the next life',
    [
      ...house,
      ...[0, 1, 2].flatMap((atMs) => hiccup(2, atMs)),
      ended(3),
      ended(2),
      ...hiccup(1, 3),
      spawned(4, 1),
      ...[4, 5, 6].flatMap((atMs) => hiccup(4, atMs)),
    ],
    true,
  ],
  [
    'a budget of each child',
    [
      spawned(1, 0, { supervision: { budget: 'each' } }),
      spawned(2, 1),
      spawned(3, 1),
      ...[0, 1, 2].flatMap((atMs) => [...hiccup(2, atMs), ...hiccup(3, atMs)]),
    ],
    true,
  ],
  [
    'a supervisor that gives up with reason',
    [
      ...house,
      ...[0, 1, 2].flatMap((atMs) => hiccup(2, atMs)),
      failed(2, 3),
      escalated(1, 3),
      failed(1, 3),
      ended(2),
      ended(3),
      ended(1),
    ],
    true,
  ],
  [
    'a supervisor that gives up too early',
    [...house, ...hiccup(2, 0), failed(2, 1), escalated(1, 1)],
    false,
    'gives up after 2 ends',
  ],
  [
    'a supervisor that gives up and lives on',
    [...house, ...[0, 1, 2].flatMap((atMs) => hiccup(2, atMs)), failed(2, 3), escalated(1, 3), backoff(1, 1)],
    false,
    'should have failed',
  ],
  ['a backoff without one', [spawned(1), failed(1), backoff(1, 1)], false, 'has no backoff'],
  [
    'a backoff that skips an attempt',
    [
      spawned(1, 0, { child: { backoff: {} } }),
      failed(1),
      backoff(1, 1),
      restarted(1),
      failed(1),
      backoff(1, 3),
    ],
    false,
    'attempt 3 after 1',
  ],
])

test('a missing decision in an incomplete history is inconclusive', () => {
  expect(checkSupervision([spawned(1), failed(1)], false).holds).toBe('unknown')
})

test('an entity that starts again while it passivates counts as a new actor', async () => {
  await using node = await startTestNode()
  const recorder = new LifecycleRecorder(node.runtime)
  const stopped = Promise.withResolvers<void>()
  const sleeper = defineActor('sleeper', { stopping: () => stopped.promise, on: { wake() {} } })
  node.entities(sleeper, { idleMs: 1_000 })
  await node.entity(sleeper, 'a').ask('wake')
  await node.advance(2_500)
  node.entity(sleeper, 'a').tell('wake')
  stopped.resolve()
  await node.settle()
  const ids = recorder.history
    .filter((one) => one.type === 'spawned' && one.path === 'sleeper/a')
    .map(({ id }) => id)
  expect([ids.length, new Set(ids).size]).toEqual([2, 2])
})

test('records a valid history from a running node', async () => {
  await using node = await startTestNode()
  const recorder = new LifecycleRecorder(node.runtime)
  const family = new Family()
  const parent = family.member({
    supervision: {
      strategy: 'one-for-all',
      intensity: 1,
      directives: [{ code: 'told-so', directive: 'stop' }],
    },
    starts: (self) =>
      void ['a', 'b'].forEach((name) => self.spawn(family.member(), { name, restart: 'permanent' })),
  })
  await node.spawn(parent, 'p')
  at(node, 'p/a').stop()
  await node.settle()
  at(node, 'p/b').tell('fail', 'now')
  await node.settle()
  at(node, 'p/b').tell('failAs', 'told-so')
  await node.settle()
  at(node, 'p').stop()
  await node.settle()
  const { history: story } = recorder
  expect(story.map(({ type, id }) => `${type} ${id}`).join(', ')).toBe(
    'spawned 1, spawned 2, started 2, spawned 3, started 3, started 1, ' +
      'halted 2, halted 3, restarted 2, started 2, restarted 3, started 3, ' +
      'failed 3, escalated 1, failed 1, ended 3, ended 2, restarted 1, spawned 4, started 4, spawned 5, started 5, started 1, ' +
      'failed 5, ended 5, ended 4, ended 1',
  )
  expect(checkTree(story)).toEqual({ holds: true, reason: 'kept over 5 ends' })
  expect(checkSupervision(story, true)).toMatchObject({ holds: true })
})

test('ignores migrated actors and their descendants', async () => {
  await using node = await startTestNode({
    threads: 1,
    load: ['test/node/hosting/threads/fixtures/hosted-actors.ts'],
  })
  const recorder = new LifecycleRecorder(node.runtime)
  const ref = await node.spawn(node.definitions.get('tenant'), { name: 'guest', place: { thread: 0 } })
  for (const thread of [1, 0]) {
    const moving = node.move(ref, { thread })
    await node.advance(100)
    await moving
  }
  ref.stop()
  await node.advance(100)
  expect(recorder.history.map(({ type }) => type)).toEqual(['spawned'])
})
