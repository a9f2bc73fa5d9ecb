// An actor's epochs stay within the range of its home, regardless of other actors.
import { expect, test } from 'vitest'
import { claimNext } from '../../../../node/cluster/mirrors/next-claim.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'

const take = (): void => undefined

test('incarnations count from the first epoch of the home, even after other actors were evicted', async () => {
  const clock = new ManualClock()
  const journal = new MemoryJournal(clock)
  const settled = async <T>(work: Promise<T>): Promise<T> => {
    await clock.settle()
    return await work
  }
  await settled(journal.follow('other', 9_000))
  journal.release('other', 9_000)
  for (const epoch of [10, 11, 12])
    expect(await settled(claimNext(journal, { id: 'ada', first: 10, take }))).toEqual({ epoch, seq: 0 })
})

test('consults the caller on finding a higher epoch', async () => {
  const clock = new ManualClock()
  const journal = new MemoryJournal(clock)
  const claimed = journal.follow('ada', 50)
  await clock.settle()
  await claimed
  const passed = async (last: number): Promise<void> => {
    throw new Error(`${last} has it`)
  }
  const refused = claimNext(journal, { id: 'ada', first: 10, take, passed }).catch(String)
  await clock.settle()
  expect(await refused).toBe('Error: 50 has it')
})
