// Which timers of an entity are stored, and which may replace each other.
import { expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { ManualClock, startTestNode } from 'troupe/testing'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'

const define = (options = {}) =>
  defineEntity('show', {
    ...options,
    state: () => ({ fired: [] as string[] }),
    on: {
      create() {},
      calls(self, calls) {
        for (const [method, ...args] of calls) self[method](...args)
      },
      fire: ({ state }, label: string) => void state.fired.push(label),
      again(self, [left, durable]) {
        if (left > 0) self.after(10, 'again', [left - 1, durable], { durable })
        else self.state.fired.push('last')
      },
      fired: ({ state }) => state.fired,
    },
  })

/** What fires in a release without hooks, after the first node has stopped. */
async function firedAfterRestart(options, calls): Promise<string[]> {
  const journal = new MemoryJournal(new ManualClock())
  {
    await using first = await startTestNode({ journal })
    const before = first.entity(define(options), 'a')
    await before.ask('create')
    await before.ask('calls', calls)
  }
  await using node = await startTestNode({ journal })
  const ref = node.entity(define(), 'a')
  await ref.ask('fired')
  await node.advance(1_500)
  return await ref.ask('fired')
}

test('timers outlast a restart, except fast ones and those that opt out', async () => {
  const calls = [
    ['after', 500, 'fire', 'after', { key: '1' }],
    ['every', 1_000, 'fire', 'every', { key: '2' }],
    ['every', 999, 'fire', 'fast', { key: '3' }],
    ['after', 500, 'fire', 'volatile', { key: '4', durable: false }],
  ]
  expect(await firedAfterRestart({}, calls)).toEqual(['after', 'every'])
})

test.each([{}, { creates: ['create'] }])(
  'a start hook stores only the timers that ask for it: %o',
  async (options) => {
    const started = (self) => {
      self.after(500, 'fire', 'volatile')
      self.after(500, 'fire', 'stored', { key: 'other', durable: true })
    }
    expect(await firedAfterRestart({ ...options, started }, [])).toEqual(['stored'])
  },
)

test("a start hook does not replace a handler's stored timer by default", async () => {
  const journal = new MemoryJournal(new ManualClock())
  const show = define({ started: (self) => self.after(1e6, 'fire', 'hook') })
  {
    await using first = await startTestNode({ journal })
    await first.entity(show, 'a').ask('calls', [['after', 500, 'fire', 'handler']])
  }
  await using node = await startTestNode({ journal })
  await node.entity(show, 'a').ask('fired')
  await node.advance(1_000)
  expect(await node.entity(show, 'a').ask('fired')).toEqual(['handler'])
})

test.each([undefined, false])(
  "a timer needs a key to replace another item's, with durable: %s",
  async (durable) => {
    await using node = await startTestNode()
    const ref = node.entity(define(), 'a')
    const after = (label, key?) => ['after', 100, 'fire', label, { durable, key }]
    const refused = { code: 'timer-invalid', message: expect.stringContaining('Give each timer a key') }
    await expect(ref.ask('calls', [after('a'), after('b')])).rejects.toMatchObject(refused)
    await ref.ask('calls', [after('a')])
    await expect(ref.ask('calls', [after('b')])).rejects.toMatchObject(refused)
    await ref.ask('calls', [after('a'), ['cancel', 'fire'], after('b'), after('c', 'fire')])
    await ref.ask('again', [12, durable])
    await node.advance(1_000)
    expect(await ref.ask('fired')).toEqual(['c', 'last'])
  },
)
