// Tests the cluster checkers with valid and invalid histories.
import { describe, expect, test } from 'vitest'
import { checkAccuracy } from '../../../../scenarios/testing/checkers/check-accuracy.ts'
import { checkDownCauses, watchReachMs } from '../../../../scenarios/testing/checkers/check-down-causes.ts'
import { checkSingle } from '../../../../scenarios/testing/checkers/check-single.ts'
import { checkView } from '../../../../scenarios/testing/checkers/check-view.ts'
import type { AccuracyEvent } from '../../../../scenarios/testing/checkers/check-accuracy.ts'
import type { EndEvent } from '../../../../scenarios/testing/checkers/check-down-causes.ts'
import type { ExitCause } from '../../../../runtime/protocol/exit.ts'
import type { HomeCause } from '../../../../runtime/cluster/state/change.ts'
import type { SingleEvent } from '../../../../scenarios/testing/checkers/check-single.ts'
import type { Verdict } from '../../../../scenarios/testing/checkers/verdict.ts'
import type { ViewEvent } from '../../../../scenarios/testing/checkers/check-view.ts'

type Case<T> = readonly [name: string, story: readonly T[], holds: Verdict['holds'], reason?: string]

function cases<T>(name: string, check: (story: readonly T[]) => Verdict, table: readonly Case<T>[]): void {
  describe(name, () => {
    for (const [what, story, holds, reason = ''] of table) {
      test(`${what}: ${String(holds)}`, () => {
        const verdict = check(story)
        expect(verdict.holds).toBe(holds)
        expect(verdict.reason).toContain(reason)
      })
    }
  })
}

const installed = (node: string, view: number, content = `v${view}`): ViewEvent => ({
  type: 'installed',
  node,
  view,
  content,
})
const decided = (view: number, voters: string, by: string): ViewEvent => ({
  type: 'decided',
  view,
  voters: [...voters],
  by: [...by],
})

cases('C-VIEW', checkView, [
  ['nothing', [], 'unknown', 'there were no installed views'],
  ['two nodes agree', [installed('a', 1), installed('b', 1), installed('a', 2)], true, 'over 3'],
  ['a node that skips one', [installed('a', 1), installed('a', 3)], true],
  ['two nodes differ', [installed('a', 1), installed('b', 1, 'other')], false, 'view 1 of b is other'],
  ['a node that goes back', [installed('a', 2), installed('a', 1)], false, 'a installed view 1 after 2'],
  ['one twice', [installed('a', 2), installed('a', 2)], false, 'after 2'],
  ['a quorum', [decided(1, 'abc', 'a'), decided(2, 'abc', 'ab'), installed('a', 2)], true],
  ['less than a quorum', [decided(1, 'abc', 'a'), decided(2, 'abc', 'a')], false, '2 are a quorum'],
  ['a quorum of new voters only', [decided(1, 'abc', 'a'), decided(2, 'abde', 'de')], false],
  ['one voter more', [decided(1, 'abc', 'a'), decided(2, 'abcd', 'ab'), installed('a', 2)], true],
  ['two voters for two', [decided(1, 'abc', 'a'), decided(2, 'ade', 'ab')], false, 'in common'],
  ['a hole', [decided(1, 'abc', 'a'), decided(3, 'abc', 'abc')], false, 'none between'],
  ['one decided twice', [decided(1, 'abc', 'a'), decided(1, 'ab', 'abc')], false, 'twice'],
  ['an undecided view', [decided(1, 'abc', 'a'), installed('a', 2)], false, 'never decided'],
])

const home = (cause: HomeCause, at?: string, view = 0): EndEvent => ({
  type: 'home',
  atMs: 0,
  top: 'bank',
  cause,
  view,
  ...(at === undefined ? {} : { at }),
})
const exit = (cause: ExitCause, atMs = 0, at = 'a'): EndEvent => ({
  type: 'exit',
  atMs,
  path: 'bank',
  cause,
  at,
})
const watchedAs = (watch: number, watcher = 'w', view = Infinity): EndEvent => ({
  type: 'watched',
  atMs: watchReachMs,
  watch,
  watcher,
  target: 'bank',
  view,
})
const watched = watchedAs(1)
const down = (cause: ExitCause, watch = 1, atMs = 0): EndEvent => ({ type: 'down', atMs, watch, cause })
const trouble: EndEvent = { type: 'fault', atMs: 0, number: 1, phase: 'begin' }
const begun: EndEvent = { type: 'begun', atMs: 0, path: 'bank' }
const there = [home('claimed', 'a'), begun, watched]
const replaced = [home('claimed', 'a'), begun, home('stopped'), home('claimed', 'b', 7), begun]
const thereAgain = [home('claimed', 'b'), begun, watchedAs(2)]
const late = 2 * watchReachMs + 1

cases('C-WATCH, of a cluster', checkDownCauses, [
  ['nothing', [], 'unknown', 'there were no downs'],
  ['an end', [...there, exit('stopped'), down('stopped'), home('released')], true, 'over 1 downs'],
  [
    'an end by another cause',
    [...there, exit('stopped'), down('killed')],
    false,
    'by killed, and it did not',
  ],
  ['one who lives', [...there, down('stopped')], false],
  ['one who lives, and ends later', [...there, down('stopped'), exit('stopped')], false],
  ['never-existed for an existing actor', [...there, down('never-existed')], false],
  ['never-existed', [watched, down('never-existed')], true],
  ['one who has not begun', [home('claimed', 'a'), watched, down('never-existed')], true],
  [
    'an end of which its node had not heard',
    [...there, exit('stopped'), ...thereAgain, down('stopped'), down('stopped', 2)],
    true,
    'over 2 downs',
  ],
  [
    'one lost, of whose end and successor its node had not heard',
    [...replaced, watchedAs(1, 'w', 6), down('node-lost')],
    true,
  ],
  [
    'one lost, of whose end its node had heard',
    [...replaced, watchedAs(1, 'w', 7), down('node-lost')],
    false,
    'lives on',
  ],
  [
    'an end of which its node had heard',
    [...there, exit('stopped'), down('stopped'), ...thereAgain, down('stopped', 2, 1)],
    false,
    'watch 2',
  ],
  [
    'never-existed if the actor stopped before the watch arrived',
    [...there, exit('stopped'), down('never-existed')],
    true,
  ],
  [
    'never-existed after the watch arrived',
    [...there, exit('stopped', late), down('never-existed')],
    false,
    'it was stopped',
  ],
  ['the same in trouble', [...there, trouble, exit('stopped', late), down('never-existed')], true],
  [
    'one who took the news along',
    [...there, exit('stopped', late), { ...trouble, atMs: late }, down('node-lost')],
    true,
  ],
  [
    'the next of the name',
    [...there, exit('stopped', late), exit('stopped', 3 * late)],
    false,
    'has not heard',
  ],
  ['one who is started elsewhere', [...there, home('lost', 'b'), down('never-existed')], false],
  ['one killed where it was not', [...there, home('lost', 'b'), exit('killed'), down('killed')], false],
  ['one who was lost with its node', [...there, home('stopped'), down('node-lost')], true],
  ['one who was lost with its thread', [...there, down('node-lost'), home('released')], true],
  ['one who waits for its node', [...there, down('node-lost'), home('lost')], false, 'lives on'],
  ['one who has not ended before all is over', [...there, down('node-lost')], false, 'lives on'],
  ['one who had just ended', [home('claimed', 'a'), begun, exit('stopped'), watched, down('stopped')], true],
  [
    'one whom only the node of the watcher still had',
    [home('claimed', 'b'), begun, watchedAs(1, 'a.1'), exit('killed', late), down('node-lost')],
    true,
  ],
  [
    'one whom only another node still had',
    [home('claimed', 'b'), begun, watchedAs(1, 'c.1'), exit('killed', late), down('node-lost')],
    false,
    'lives on',
  ],
  ['a watch that never began', [down('stopped')], false, 'never begun'],
])

const lived = (epoch: number, fromMs: number, untilMs?: number, node = `n${epoch}`): SingleEvent => ({
  type: 'lived',
  identity: 'bank',
  epoch,
  node,
  fromMs,
  untilMs,
})
const wrote = (epoch: number, atMs: number): SingleEvent => ({ type: 'wrote', identity: 'bank', epoch, atMs })

cases('C-SINGLE', checkSingle, [
  ['nothing', [], 'unknown', 'there were no lives'],
  ['one after the other', [lived(1, 0, 5), lived(2, 5, 9), lived(3, 12)], true, 'over 3 lives'],
  ['frozen and thawed', [lived(1, 0, 5), lived(1, 7, 9), lived(2, 9)], true],
  ['two at once', [lived(1, 0, 6), lived(2, 5)], false, 'could act until 6 ms'],
  ['one that never ended', [lived(1, 0), lived(2, 5)], false, 'until Infinity ms'],
  ['a long one over a short one', [lived(1, 0, 20), lived(1, 20, 21), lived(2, 20.5, 22)], false],
  ['into a third', [lived(1, 0, 50, 'a'), lived(2, 50, 51), lived(3, 50.5)], false],
  ['an epoch that falls', [lived(2, 0, 5), lived(1, 6, 8)], false, 'epoch 1 on n1 came after epoch 2 on n2'],
  ['an epoch on two nodes', [lived(1, 0, 5, 'a'), lived(1, 6, 8, 'b')], false],
  ['an end before the beginning', [lived(1, 5, 4)], false],
  ['other identities', [lived(1, 0), { ...lived(1, 0), identity: 'shop' }], true],
  ['writes of their time', [lived(1, 0, 5), wrote(1, 4), lived(2, 6), wrote(2, 7)], true],
  [
    'a late write',
    [lived(1, 0, 5), lived(2, 6), wrote(1, 7)],
    false,
    'a write of epoch 1 was accepted at 7 ms',
  ],
])

const fault = (
  what: string,
  fromMs: number,
  untilMs: number | undefined,
  isBorne = false,
): AccuracyEvent => ({
  type: 'fault',
  member: 1,
  what,
  fromMs,
  untilMs,
  isBorne,
})
const removed = (atMs: number, member = 1): AccuracyEvent => ({ type: 'removed', member, node: 'a', atMs })
const bounds = { removedMsMax: 3_000, afterMsMax: 500, endMs: 60_000 }

cases<AccuracyEvent>('C-ACCURACY', (story) => checkAccuracy(story, bounds), [
  ['nothing', [], 'unknown', 'there were no faults'],
  ['a pause that is borne', [fault('pause', 100, 600, true)], true, 'over 1 faults'],
  ['a removal for it', [fault('pause', 100, 600, true), removed(500)], false, 'its last fault was "pause"'],
  [
    'a removal for nothing',
    [removed(500)],
    false,
    'node a (member 1) was removed at 500 ms, and nothing had happened to it',
  ],
  ['a removal before the fault', [fault('kill', 600, undefined), removed(500)], false],
  ['a kill that is found', [fault('kill', 100, undefined), removed(1_400)], true],
  ['one found late', [fault('kill', 100, undefined), removed(3_200)], false, 'removed at 3200 ms'],
  ['one not found', [fault('kill', 100, undefined)], false, 'it was not removed'],
  ['one at the very end', [fault('kill', 59_000, undefined)], true],
  ['a stop that ended in time', [fault('stop', 100, 2_000)], true],
  ['removed just after it', [fault('stop', 100, 2_000), removed(2_400)], true],
  ['removed long after it', [fault('stop', 100, 2_000), removed(9_000)], false],
  ['another removed', [fault('kill', 100, undefined), removed(1_400), removed(1_500, 2)], false, 'member 2'],
])
