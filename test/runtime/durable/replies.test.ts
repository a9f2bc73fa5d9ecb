// What a durable actor's caller gets must agree with what the journal holds.
import { expect, test } from 'vitest'
import { defineActor, defineWorkflow, Fault } from 'troupe'
import { ManualClock, startTestNode } from 'troupe/testing'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { isOutage } from '../../../runtime/protocol/outage.ts'

async function start() {
  const journal = new MemoryJournal(new ManualClock())
  const fillDisk = () => journal.failNext(new Fault('journal-full', 'The disk is full', { hint: 'Free it.' }))
  const list = defineActor('list', {
    state: () => ({ items: [] }),
    events: { added: (state, item) => void state.items.push(item) },
    on: {
      async add(self, item) {
        await self.persist('added', item)
        return self.state
      },
      addUnawaited(self, item) {
        void self.persist('added', item)
        return self.state
      },
      async addDeferred(self, item) {
        await self.persist('added', item)
        self.reply(self.defer(), self.state)
      },
      async addThenFill(self, more) {
        await self.persist('added', 1)
        fillDisk()
        if (more) await self.persist('added', 2)
      },
      async addUnencodable(self) {
        await self.persist('added', 1)
        return { run() {} }
      },
      items: (self) => self.state.items,
    },
  })
  const node = await startTestNode({ journal })
  return { node, fillDisk, ref: await node.spawn(list, 'list'), [Symbol.asyncDispose]: () => node.stop() }
}

test.each(['add', 'addUnawaited', 'addDeferred'])(
  'a reply to %s does not show later writes',
  async (name) => {
    await using scene = await start()
    const replies = await Promise.all([1, 2, 3].map((item) => scene.ref.ask(name, item)))
    expect(replies).toEqual([{ items: [1] }, { items: [1, 2] }, { items: [1, 2, 3] }])
  },
)

test.each(['add', 'addUnawaited'])('a retry of %s gets the first reply', async (name) => {
  await using scene = await start()
  const ask = () => scene.ref.ask(name, 1, { idempotencyKey: 'key' })
  const first = await ask()
  await scene.ref.ask('add', 2)
  expect([first, await ask()]).toEqual([{ items: [1] }, { items: [1] }])
})

test.each([
  ['a second write', 'addThenFill', true, undefined],
  ['a second write with a key', 'addThenFill', true, 'key'],
  ['the stored reply', 'addThenFill', false, 'key'],
  ['the reply', 'addUnencodable', undefined, undefined],
])('a failure of %s does not claim that nothing happened', async (_, name, payload, idempotencyKey) => {
  await using scene = await start()
  const fault = await scene.ref.ask(name, payload, { idempotencyKey, retry: true }).catch((error) => error)
  expect([fault.outcome, isOutage(fault)]).toEqual(['unknown', false])
  expect(await scene.ref.ask('items')).toEqual([1])
})

test('a refused first write has a known outcome', async () => {
  await using scene = await start()
  await scene.ref.ask('add', 1)
  scene.fillDisk()
  await expect(scene.ref.ask('add', 2)).rejects.toMatchObject({ code: 'journal-full', outcome: 'known' })
})

test('a workflow does not end without undoing a step whose reply was not stored', async () => {
  await using scene = await start()
  const charge = ({ idempotencyKey }) => scene.ref.ask('addThenFill', false, { idempotencyKey })
  const order = defineWorkflow('order', (flow) =>
    flow.step('charge', charge, { retry: { attemptsMax: 1 }, compensate() {} }),
  )
  const run = scene.node.entity(order, 'a')
  await run.ask('start')
  await scene.node.advance(1_000)
  expect(await run.ask('status')).toMatchObject({ status: 'paused', fault: { code: 'step-uncertain' } })
})
