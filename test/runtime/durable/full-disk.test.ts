// An entity answers reads from its stored state while its writes find the disk full.
import { expect, test, vi } from 'vitest'
import { defineEntity, Fault } from '../../../index.ts'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { ManualClock, startTestNode } from '../../../scenarios/testing/index.ts'

const wallet = defineEntity('wallet', {
  state: () => ({ balance: 0 }),
  on: { add: ({ state }) => ++state.balance, get: ({ state }) => state.balance },
})

test('reads between refused writes succeed, and writes resume when there is room', async () => {
  const clock = new ManualClock()
  const journal = new MemoryJournal(clock)
  await using node = await startTestNode({ clock, journal })
  const ada = node.entity(wallet, 'ada')
  async function round() {
    const asks = Array.from({ length: 40 }, (_, index) =>
      ada.ask(index % 2 === 0 ? 'add' : 'get').catch(({ code }) => code),
    )
    await node.advance(3_000)
    return await Promise.all(asks)
  }
  await round()
  const full = new Fault('journal-full', 'The disk is full', { hint: 'None.' })
  const append = vi.spyOn(journal, 'append').mockImplementation((_, done) => clock.later(() => done(full)))
  await round()
  for (let count = 0; count < 10; count++)
    expect(await round()).toEqual(Array.from({ length: 20 }, () => ['journal-full', 20]).flat())
  append.mockRestore()
  expect((await round()).at(-1)).toBe(40)
})
