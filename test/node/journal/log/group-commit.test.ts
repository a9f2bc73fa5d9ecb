import { expect, test } from 'vitest'
import { GroupCommit } from '../../../../node/journal/log/group-commit.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import type { Group } from '../../../../node/journal/log/group.ts'
import type { LogTail } from '../../../../node/journal/log/log-tail.ts'
import type { Append } from '../../../../runtime/contracts/journal.ts'

const record: Append = {
  id: 'a',
  epoch: 1,
  seq: 1,
  kind: 'commit',
  atMs: 0,
  body: new Uint8Array(1),
  tags: [],
}

/** Commits 12 appends with a sync of 5 ms, after which `returning` writers append again, two per turn. */
async function groupSizes(returning: number): Promise<number[]> {
  const clock = new ManualClock()
  const sizes: number[] = []
  const write = (group: Group): Promise<void> => {
    sizes.push(group.count)
    return new Promise((resolve) => void clock.alarm(clock.now() + 5, resolve))
  }
  const commit = new GroupCommit(clock, { tip: 1, write } as unknown as LogTail)
  const appendAgain = (left: number): void => {
    for (let index = 0; index < 2; index++) commit.append(record, () => undefined)
    if (left > 2) clock.later(() => appendAgain(left - 2))
  }
  for (let index = 0; index < 11; index++) commit.append(record, () => undefined)
  commit.append(record, () => clock.later(() => appendAgain(returning)))
  await clock.advance(5)
  return sizes
}

test('writers that return over several turns share the next sync', async () => {
  expect(await groupSizes(12)).toEqual([12, 12])
})

test('does not wait for writers that do not return', async () => {
  expect(await groupSizes(6)).toEqual([12, 6])
})
