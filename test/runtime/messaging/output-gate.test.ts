// Output gates: an actor runs ahead of its journal, and no observer sees state that is then lost.
import { expect, test } from 'vitest'
import { defineActor, Fault, topic } from '../../../index.ts'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { ManualClock, startTestNode } from '../../../scenarios/testing/index.ts'
import type { Ref } from '../../../index.ts'

/** Every list that left the actor, by any route. */
let seen: number[][] = []
let handled = 0
const see = (items: number[]) => void seen.push([...items])
const news = topic<number[]>('news')

const observer = defineActor('observer', {
  state: (items: number[] = []) => see(items),
  on: { see: (_, items: number[]) => see(items), published: (_, { message }: any) => see(message) },
})

const list = defineActor('list', {
  outputGate: true,
  snapshots: { every: 3 },
  child: { restart: 'permanent' },
  state: () => ({ items: [] as number[] }),
  events: { added: (state, item: number) => void state.items.push(item) },
  index: ({ items }) => ({ length: items.length }),
  on: {
    add(self, item: number) {
      handled++
      self.persist('added', item)
      return self.state.items
    },
    async addAsync(self, item: number) {
      self.persist('added', item)
      await Promise.resolve()
      return self.state.items
    },
    async addAndWait(self, item: number) {
      await self.persist('added', item)
      see(self.state.items)
      return self.state.items
    },
    addAndRefuse(self, item: number) {
      self.persist('added', item)
      throw new Fault('item-refused', 'No', { hint: 'None.', details: { items: [...self.state.items] } })
    },
    read: (self) => self.state.items,
    tell: (self, to: Ref) => to.tell('see', self.state.items),
    ask: (self, to: Ref) => void to.ask('see', self.state.items).catch(() => {}),
    offer: (self, to: Ref) => void to.offer('see', self.state.items).catch(() => {}),
    publish: (self) => void news.publish(self, self.state.items).catch(() => {}),
    start: (self) => void self.start(observer, {}, self.state.items).catch(() => {}),
    task(self) {
      const items = [...self.state.items]
      self.task(() => see(items), { failed: 'read' })
    },
    async effect(self) {
      await self.committed()
      see(self.state.items)
    },
    spawn: (self) => void self.spawn(observer),
  },
})

async function start(journal = new MemoryJournal(new ManualClock())) {
  ;[seen, handled] = [[], 0]
  const node = await startTestNode({ journal, strict: false })
  const other = await node.spawn(observer)
  await news.subscribe(node, other)
  return { node, journal, other, ref: node.entity(list, 'a') as unknown as Ref }
}

test('messages are handled while a write is pending, and each reply shows the state of its own turn', async () => {
  const { node, journal, ref } = await start()
  await ref.ask('read')
  journal.hold()
  const replies = [ref.ask('add', 1), ref.ask('read'), ref.ask('add', 2)].map((reply) =>
    reply.then((items: any) => (see(items), items)),
  )
  await node.settle()
  expect([handled, seen]).toEqual([2, [[]]])
  const stopped = node.stop()
  await node.settle()
  journal.letGo()
  expect(await Promise.all(replies)).toEqual([[1], [1], [1, 2]])
  await stopped
})

test('an idempotent ask stores its event and its reply in one record', async () => {
  const first = await start()
  expect(await first.ref.ask('add', 7, { idempotencyKey: 'k' })).toEqual([7])
  expect(await first.journal.head('list/a')).toMatchObject({ seq: 1 })
  const { node, ref } = await start(first.journal)
  await ref.ask('add', 8)
  expect(await ref.ask('add', 7, { idempotencyKey: 'k' })).toEqual([7])
  await node.stop()
})

test('what a gate cannot hold is refused', async () => {
  const spec = { outputGate: true, events: {}, on: { a() {} } }
  for (const more of [
    { events: undefined },
    { readOnly: ['a'] },
    { stopping() {} },
    { on: { async *a() {} } },
  ])
    expect(() => defineActor('bad', { ...spec, ...more } as any)).toThrow('outputGate')
  const { node, ref } = await start()
  await expect(ref.ask('spawn')).rejects.toMatchObject({ code: 'spawn-gated' })
  await node.stop()
})

test.each(Array.from({ length: 60 }, (_, seed) => seed))(
  'whatever was seen is in the journal after failed writes and a crash (%i)',
  async (seed) => {
    const random = seededRandom(seed)
    const { node, journal, other, ref } = await start()
    const writes = ['add', 'add', 'add', 'addAsync', 'addAndWait', 'addAndRefuse']
    const others = ['read', 'tell', 'ask', 'offer', 'publish', 'start', 'task', 'effect']
    let failures = 0
    for (let item = 0; item < 80; item++) {
      const roll = random.integer(20)
      if (roll < 14) {
        const isWrite = roll < 8
        const name = isWrite ? writes[random.integer(writes.length)]! : others[random.integer(others.length)]!
        ref.ask(name, isWrite ? item : other, roll === 0 ? { idempotencyKey: `k${item}` } : {}).then(
          (items: any) => see(items ?? []),
          (fault) => see(fault.details?.items ?? []),
        )
      } else if (roll < 16) journal.hold()
      else if (roll < 19) journal.letGo()
      else if (failures++ < 2) {
        const [code, outcome] =
          random.next() < 0.5
            ? (['journal-full', 'known'] as const)
            : (['journal-failed', 'unknown'] as const)
        journal.failNext(new Fault(code, 'Planted', { hint: 'None.', outcome }), random.next() < 0.5)
      }
      if (random.next() < 0.6) await node.advance(random.integer(300))
    }
    await node.settle()
    const before = seen
    const next = await start(journal)
    const stored = (await next.ref.ask('read')) as number[]
    expect(stored).toEqual([...new Set(stored)].toSorted((a, b) => a - b))
    for (const items of before) expect(stored.slice(0, items.length)).toEqual(items)
    expect(before.length).toBeGreaterThan(1)
    await next.node.stop()
  },
)
