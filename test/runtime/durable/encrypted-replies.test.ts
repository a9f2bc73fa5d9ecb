// An entity with events keeps its records, but not the replies that it stored only for a retry.
import { expect, test } from 'vitest'
import { defineEntity, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { pause } from '../../../runtime/time/pause.ts'

const minute = 60_000
const desk = defineEntity('desk', {
  state: () => ({ visits: 0 }),
  events: { visited: (state) => void state.visits++ },
  snapshots: { every: 5 },
  on: {
    visit: (self) => (self.persist('visited'), { address: `Private Road ${self.state.visits}` }),
    leave: (self) => (self.forget(), 'Private farewell'),
    restart: (self) => void self.persist('visited'),
    count: ({ state }) => state.visits,
  },
})

const journalOf = (node) => node.runtime.host.durability.journal
const visit = (node, key) => node.entity(desk, 'a').ask('visit', undefined, { retryKey: `${key}~` })
const reply = (number) => ({ address: `Private Road ${number}` })

async function secretsOf(node, stream = 'brief') {
  const { codec } = node.runtime.host.durability
  const records = await journalOf(node).read(`desk/a/keys$${stream}`, 0, 1_000)
  return records.filter(({ body }) => codec.decode(body).replies?.[0]?.[0] === 'secret')
}

test('a retry gets the reply after a crash, and no record ever holds it as text', async () => {
  const crashed = await startTestNode()
  const journal = journalOf(crashed)
  const append = journal.append.bind(journal)
  let written = ''
  journal.append = (record, done) => ((written += Buffer.from(record.body).toString()), append(record, done))
  const keys = Array.from({ length: 300 }, (_, index) => index + 1)
  expect(await Promise.all(keys.map((key) => visit(crashed, key)))).toEqual(keys.map(reply))
  expect(await secretsOf(crashed)).toHaveLength(1)

  await using node = await startTestNode({ journal, seed: 2 })
  expect(await Promise.all(keys.map((key) => visit(node, key)))).toEqual(keys.map(reply))
  await node.advance(11 * minute)
  expect(await secretsOf(node)).toEqual([])
  expect(written).toContain('visited')
  expect(written).not.toContain('Private')
  expect(await node.entity(desk, 'a').ask('count')).toBe(300)
})

test.each([0.5, 4, 9])(
  'used every %d minutes, it answers retries and deletes old secrets',
  async (minutes) => {
    await using node = await startTestNode()
    const lag = Math.floor(9 / minutes)
    for (let number = 1; number * minutes < 150; number++) {
      expect(await visit(node, number)).toEqual(reply(number))
      if (number > lag) expect(await visit(node, number - lag)).toEqual(reply(number - lag))
      await node.advance(minutes * minute)
      const [oldest] = await secretsOf(node)
      expect(node.clock.wall() - oldest.atMs).toBeLessThan(60 * minute)
    }
  },
)

test('if the secret cannot be stored, neither is the change, and earlier changes succeed', async () => {
  await using node = await startTestNode()
  const journal = journalOf(node)
  const append = journal.append.bind(journal)
  const full = new Fault('journal-full', 'The disk is full')
  journal.append = (record, done) =>
    record.id.endsWith('$brief')
      ? queueMicrotask(() => done(full))
      : append(record, async (fault) => {
          await pause(node.clock, 100)
          done(fault)
        })
  const outcomes = Promise.allSettled([node.entity(desk, 'a').ask('visit'), visit(node, 'second')])
  await node.advance(3_000)
  expect(await outcomes).toMatchObject([{ value: reply(1) }, { reason: { code: 'journal-full' } }])
  journal.append = append
  expect([await visit(node, 'second'), await visit(node, 'second')]).toEqual([reply(2), reply(2)])
})

const deletions = {
  'an ask': (node) => node.entity(desk, 'a').ask('leave'),
  'an ask with retry': (node) => node.entity(desk, 'a').ask('leave', undefined, { retry: true }),
  'an ask with a key': (node) => node.entity(desk, 'a').ask('leave', undefined, { idempotencyKey: 'leave' }),
  'a transaction': (node) =>
    node.transact([node.entity(desk, 'a'), node.entity(desk, 'b')], async (a, b) => {
      await a.ask('leave')
      await b.ask('restart')
    }),
}

test.for(Object.keys(deletions).flatMap((name) => [1, 80].map((count) => [name, count])))(
  'forgotten by %s and used again, it keeps its %i former replies for a day only',
  async ([name, count]) => {
    const keys = Array.from({ length: count }, (_, index) => index + 1)
    const visitAll = (node) =>
      Promise.all(
        keys.map((key) => node.entity(desk, 'a').ask('visit', undefined, { idempotencyKey: `${key}` })),
      )
    const crashed = await startTestNode()
    const journal = journalOf(crashed)
    await visitAll(crashed)
    await deletions[name](crashed)
    await crashed.entity(desk, 'a').ask('restart')

    await using node = await startTestNode({ journal, seed: 2 })
    await node.entities(desk)
    await node.advance(23 * 60 * minute)
    expect(await visitAll(node)).toEqual(keys.map(reply))
    await node.advance(2 * 60 * minute)
    expect(await secretsOf(node)).toEqual([])
    expect(await secretsOf(node, 'timed')).toEqual([])
    for (const id of ['desk/a', 'desk/a/keys$timed', 'desk/a/keys$brief'])
      for (const { body } of await journal.read(id, 0, 1_000))
        expect(Buffer.from(body).toString()).not.toContain('Private')
    expect(await node.entity(desk, 'a').ask('count')).toBe(1)
  },
)

test('the replies that outlast a deletion do not prolong those of `retry`', async () => {
  await using node = await startTestNode()
  await visit(node, 'before')
  await deletions['an ask with a key'](node)
  await visit(node, 'after')
  await node.advance(21 * minute)
  expect(await secretsOf(node)).toEqual([])
  expect(await deletions['an ask with a key'](node)).toBe('Private farewell')
  expect(await node.entity(desk, 'a').ask('count')).toBe(1)
})

test('the secret of a deletion expires although the next life has archived keys beside it', async () => {
  await using node = await startTestNode()
  await deletions['an ask with a key'](node)
  await node.advance(30 * minute)
  for (let key = 0; key < 40; key++)
    await node.entity(desk, 'a').ask('restart', undefined, { idempotencyKey: `${key}` })
  expect(await deletions['an ask with a key'](node)).toBe('Private farewell')
  expect(await secretsOf(node, 'timed')).toHaveLength(1)
  await node.advance(49 * 60 * minute)
  expect(await secretsOf(node, 'timed')).toEqual([])
})
