// Tests the journal checkers with valid and invalid histories.
import { describe, expect, test } from 'vitest'
import { checkAcked } from '../../../../scenarios/testing/checkers/check-acked.ts'
import { checkFence } from '../../../../scenarios/testing/checkers/check-fence.ts'
import { checkPrefix } from '../../../../scenarios/testing/checkers/check-prefix.ts'
import type {
  Answered,
  JournalEvent,
  JournalHistory,
  HistoryRecord,
} from '../../../../scenarios/testing/history/journal-history.ts'
import type { RecordKind } from '../../../../runtime/contracts/journal.ts'
import type { Verdict } from '../../../../scenarios/testing/checkers/verdict.ts'

const record = (seq: number, epoch = 1, mark = `${seq}`, kind: RecordKind = 'commit'): HistoryRecord => ({
  seq,
  epoch,
  kind,
  mark,
})
const wanted = (attempt: number, one: HistoryRecord): JournalEvent => ({
  type: 'attempted',
  attempt,
  id: 'ada',
  ...one,
})
const said = (attempt: number, how: Answered['how'] = 'safe'): JournalEvent => ({
  type: 'answered',
  attempt,
  how,
})
const claiming = (claim: number): JournalEvent => ({ type: 'claiming', claim, id: 'ada' })
const claimed = (
  claim: number,
  seq: number,
  records: readonly HistoryRecord[],
  epoch = claim,
): JournalEvent => ({
  type: 'claimed',
  claim,
  id: 'ada',
  epoch,
  seq,
  records,
})
const claim = (epoch: number, ...records: readonly HistoryRecord[]): JournalEvent[] => [
  claiming(epoch),
  claimed(epoch, records.at(-1)?.seq ?? 0, records),
]
const kept = (attempt: number, one: HistoryRecord): JournalEvent[] => [wanted(attempt, one), said(attempt)]

type Case = readonly [name: string, story: JournalHistory, holds: Verdict['holds'], reason?: string]

function cases(name: string, check: (story: JournalHistory) => Verdict, table: readonly Case[]): void {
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

const [one, two, three] = [record(1), record(2), record(3)]
const begun = [...claim(1), ...kept(1, one), ...kept(2, two)]

cases('C-ACKED', checkAcked, [
  ['nothing', [], 'unknown', 'there were no acknowledged records'],
  ['all found', [...begun, ...claim(2, one, two)], true, 'over 2 acknowledged records'],
  ['what was not answered found or not', [...begun, wanted(3, three), ...claim(2, one, two)], true],
  ['what was not answered found', [...begun, wanted(3, three), ...claim(2, one, two, three)], true],
  [
    'what is unknown found',
    [...begun, wanted(3, three), said(3, 'unknown'), ...claim(2, one, two, three)],
    true,
  ],
  ['the last one lost', [...begun, ...claim(2, one)], false, 'commit 2 of "ada" by epoch 1 was durable'],
  ['the first one lost', [...begun, ...claim(2, two)], false, 'commit 1'],
  ['all lost', [...begun, ...claim(2)], false, 'up to 0 only'],
  ['one with another body', [...begun, ...claim(2, one, record(2, 1, 'x'))], false, 'has not recovered it'],
  ['one by another', [...begun, ...claim(2, one, record(2, 2))], false, 'has not recovered it'],
  [
    'one that was refused',
    [...begun, wanted(3, three), said(3, 'refused'), ...claim(2, one, two, three)],
    false,
    'commit 3 of "ada" by epoch 1 was refused',
  ],
  [
    'one that was refused, and then tried again',
    [...begun, wanted(3, three), said(3, 'refused'), ...kept(4, three), ...claim(2, one, two, three)],
    true,
  ],
  [
    'a snapshot in the place of those before it',
    [...begun, ...kept(3, three), ...claim(2, record(2, 1, 's', 'snapshot'), three)],
    true,
  ],
  [
    'a whole one in the place of those before it',
    [...begun, ...kept(3, record(3, 1, 'w', 'whole')), ...claim(2, record(3, 1, 'w', 'whole'))],
    true,
  ],
  [
    'nothing after an end',
    [...begun, ...kept(3, record(3, 1, 'e', 'end')), claiming(2), claimed(2, 3, [])],
    true,
  ],
  [
    'an end that is forgotten itself',
    [...begun, ...kept(3, record(3, 1, 'e', 'end')), claiming(2), claimed(2, 2, [one, two])],
    false,
    'end 3',
  ],
  [
    'what the next owner was quicker to write',
    [...begun, claiming(2), ...claim(3, one, two), ...kept(3, record(3, 3)), claimed(2, 2, [one, two])],
    true,
  ],
])

cases('C-PREFIX', checkPrefix, [
  ['nothing', [], 'unknown', 'there were no recovered records'],
  ['all in order', [...begun, ...claim(2, one, two)], true, 'over 2 recovered records'],
  ['a beginning', [...begun, wanted(3, three), ...claim(2, one, two)], true],
  ['twice the same', [...begun, ...claim(2, one, two), ...claim(3, one, two)], true],
  ['a hole', [...begun, ...kept(3, three), ...claim(2, one, three)], false, 'commit 3'],
  ['out of order', [...begun, ...claim(2, two, one)], false, 'after number 2'],
  ['one twice', [...begun, ...claim(2, one, one)], false, 'after number 1'],
  ['the last one missing', [...begun, claiming(2), claimed(2, 2, [one])], false, 'has 2 as its last number'],
  [
    'a record that was never written',
    [...begun, ...claim(2, one, two, three)],
    false,
    'never attempted like that',
  ],
  [
    'one with another body',
    [...begun, ...claim(2, one, record(2, 1, 'x'))],
    false,
    'never attempted like that',
  ],
  [
    'a lower epoch after a higher one',
    [...begun, wanted(3, record(2, 3)), wanted(4, three), ...claim(4, one, record(2, 3), three)],
    false,
    'after one of epoch 3',
  ],
  [
    'a snapshot behind commits',
    [
      ...begun,
      ...kept(3, record(2, 1, 's', 'snapshot')),
      ...claim(2, one, two, record(2, 1, 's', 'snapshot')),
    ],
    false,
    'that it replaces',
  ],
  [
    'an end',
    [...begun, ...kept(3, record(3, 1, 'e', 'end')), ...claim(2, record(3, 1, 'e', 'end'))],
    false,
    'end 3',
  ],
  [
    'one that has changed since',
    [...begun, wanted(3, record(2, 1, 'x')), ...claim(2, one, two), ...claim(3, one, record(2, 1, 'x'))],
    false,
    'before it was',
  ],
])

cases('C-FENCE', checkFence, [
  ['nothing', [], 'unknown', 'there were no claims'],
  [
    'one owner after the other',
    [...begun, ...claim(2, one, two), ...kept(3, record(3, 2))],
    true,
    'over 2 claims',
  ],
  ['a record without a claim', kept(1, one), false, 'has claimed nothing'],
  ['a record of an epoch to come', [...claim(1), ...kept(1, record(1, 2))], false, 'has claimed nothing'],
  [
    'an old owner that writes behind the claim',
    [...begun, ...claim(2, one, two), ...kept(3, three)],
    false,
    'epoch 2 had found 2 as the last number',
  ],
  [
    'an answer that comes after the claim',
    [...begun, wanted(3, three), ...claim(2, one, two, three), said(3)],
    true,
  ],
  [
    'an old owner that is refused',
    [...begun, ...claim(2, one, two), wanted(3, three), said(3, 'refused')],
    true,
  ],
  ['a number given twice', [...begun, ...kept(3, record(2, 1, 'x'))], false, 'and so is commit 2'],
  [
    'two snapshots at one number',
    [...begun, ...[3, 4].flatMap((at) => kept(at, record(2, 1, 's', 'snapshot')))],
    true,
  ],
  [
    'an epoch given twice',
    [...begun, claiming(9), claimed(9, 2, [one, two], 1)],
    false,
    'was claimed by epoch 1',
  ],
  ['an epoch given twice, with no writes', [...claim(1), claiming(2), claimed(2, 0, [], 1)], true],
  [
    'an epoch given twice, and nothing was kept',
    [...claim(1), wanted(3, one), said(3, 'refused'), claiming(2), claimed(2, 0, [], 1)],
    true,
  ],
  [
    'an epoch given twice, with unknown surviving records and no later writes',
    [...claim(1), wanted(3, one), said(3, 'unknown'), claiming(2), claimed(2, 0, [], 1)],
    true,
  ],
  [
    'an epoch given twice, with unknown surviving records and a later write',
    [...claim(1), wanted(3, one), said(3, 'unknown'), claiming(2), claimed(2, 0, [], 1), ...kept(4, one)],
    false,
    'that epoch had an unknown outcome',
  ],
  [
    'an epoch given twice, in another process that does not know of it',
    [...claim(1), wanted(3, one), { type: 'reopened' }, claiming(2), claimed(2, 0, [], 1)],
    true,
  ],
  [
    'a lower epoch, and a higher one has written',
    [...claim(3), ...kept(5, record(1, 3)), claiming(4), claimed(4, 1, [record(1, 3)], 2)],
    false,
    'after epoch 3',
  ],
  ['a lower epoch, and no higher one has written', [...claim(3), claiming(4), claimed(4, 0, [], 2)], true],
  [
    'a lower epoch, and the higher one writes after all',
    [...claim(3), claiming(4), claimed(4, 0, [], 2), ...kept(5, record(1, 3))],
    false,
    'has claimed nothing',
  ],
  ['a lower epoch that was asked for before', [claiming(1), ...claim(2), claimed(1, 0, [])], true],
  ['an answer to nothing', [...claim(1), said(7)], false, 'never made'],
])
