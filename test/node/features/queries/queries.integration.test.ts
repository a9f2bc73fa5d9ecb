// Queries on one node and on an embedded cluster.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { defineActor, defineEntity, startNode } from '../../../../index.ts'
import { item, savedItem } from './item.ts'
import { QueryModel } from './query-model.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { startTestNode } from '../../../../scenarios/testing/index.ts'

const load = [new URL('item.ts', import.meta.url).pathname]

function folder() {
  const path = mkdtempSync(join(tmpdir(), 'troupe-queries-'))
  onTestFinished(() => rmSync(path, { recursive: true }))
  return path
}

const counter = (index?) =>
  defineActor('counter', {
    state: () => ({ count: 0, note: '' }),
    ...(index && { index }),
    events: { set: (state, fields) => void Object.assign(state, fields) },
    on: { set: (self, fields) => self.persist('set', fields), read: (self) => self.state.count },
  })

test.each([item, savedItem])(
  '$name agrees with a scan through restarts and a damaged file',
  async (definition) => {
    const journal = folder()
    const model = new QueryModel(definition, 1)
    for (const threads of [1, 0, 0]) {
      await using node = await startNode({ journal, threads, load })
      await model.check(node, 3)
      await model.write(node, 50)
      await model.check(node, 25)
      await model.write(node, 10)
      await node.stop()
      if (threads === 0) writeFileSync(join(journal, 'queries.sqlite'), 'damaged'.repeat(1_000))
    }
  },
)

test('a repeated query shows every write', async () => {
  await using node = await startNode({ journal: folder(), threads: 0 })
  const model = new QueryModel(item, 5)
  await model.write(node, 30)
  await model.check(node, 30)
  for (let round = 0; round < 80; round++) {
    await model.write(node, 1)
    await model.checkAgain(node)
  }
})

test('an index reads the journal only where its own type has records', async () => {
  await using node = await startNode({ journal: folder(), load })
  const { durability } = node.runtime.host
  // Without the entities' own updates, the index depends on the journal as a replica's does.
  vi.spyOn(durability!.indexer!, 'update').mockReturnValue()
  // The same holds once the records are no longer in memory.
  vi.spyOn(durability!.journal, 'recent').mockReturnValue(undefined)
  vi.spyOn(durability!.journal, 'takeRecent').mockReturnValue(undefined)
  const feed = vi.spyOn(durability!.journal, 'feed')
  const [model, other] = [new QueryModel(item, 3), counter()]
  for (let count = 1; count <= 3; count++) {
    await model.write(node, 20)
    await model.check(node, 5)
    expect(feed).toHaveBeenCalled()
    feed.mockClear()
    await node.entity(other, 'one').ask('set', { count })
    await model.check(node, 5)
    expect(feed).not.toHaveBeenCalled()
  }
})

test.each([item, savedItem])('$name agrees with a scan through failover', async (definition) => {
  await using cluster = new TestCluster()
  const names = ['a', 'b', 'c']
  await cluster.startAll(names, { load })
  await cluster.advance(3_000)
  const model = new QueryModel(definition, 2)
  for (const [index, name] of names.entries()) {
    const { node } = cluster.node(names[(index + 1) % 3]!)
    await cluster.through(model.write(node, 40))
    await cluster.through(model.check(node, 6))
    await cluster.through(model.write(node, 10))
    cluster.kill(name)
    await cluster.through(model.check(node, 6))
    await cluster.advance(10_000)
    await cluster.through(model.write(node, 20))
    await cluster.through(cluster.begin(name, { load }))
    await cluster.through(model.check(cluster.node(name).node, 6))
    await cluster.advance(10_000)
  }
})

test('a new or changed index is built without activating entities, and says so meanwhile', async () => {
  const journal = folder()
  const keys = Array.from({ length: 300 }, (_, count) => count)
  await using first = await startNode({ journal })
  const plain = counter()
  await Promise.all(
    keys.map((count) => first.entity(plain, `k${count}`).ask('set', { count }, { timeoutMs: 60_000 })),
  )
  await expect(first.query(plain)).rejects.toMatchObject({ code: 'index-unknown' })
  await first.stop()
  expect(readdirSync(journal)).not.toContain('queries.sqlite')
  for (const [index, total] of [
    [({ count }) => ({ value: count }), 10],
    [({ count }) => ({ value: count * 2 }), 5],
  ]) {
    await using node = await startNode({ journal })
    const definition = counter(index)
    await expect(node.query(definition, { timeoutMs: 0 })).rejects.toMatchObject({ code: 'index-incomplete' })
    expect(
      await node.query(definition, { where: { value: { lt: 10 } }, count: true, timeoutMs: 60_000 }),
    ).toMatchObject({ total, isComplete: true })
    expect(node.entityManager.register.resident).toBe(0)
  }
})

test('an entity whose index throws is logged, and makes results incomplete until it changes', async () => {
  await using node = await startTestNode()
  const definition = counter(({ note }) => ({ length: note.length }))
  await node.entity(definition, 'good').ask('set', { note: 'x' })
  await node.entity(definition, 'bad').ask('set', { note: null })
  await expect(node.query(definition)).rejects.toMatchObject({ code: 'index-incomplete' })
  expect(await node.query(definition, { allowIncomplete: true })).toMatchObject({
    rows: [{ key: 'good' }],
    isComplete: false,
    waiting: 1,
  })
  expect(
    JSON.stringify(
      node.runtime.host.events
        .recent()
        .filter(({ kind }) => kind === 'log')
        .map(({ detail }) => detail),
    ),
  ).toMatch(/counter.bad.. cannot be indexed/)
  await node.entity(definition, 'bad').ask('set', { note: '' })
  expect((await node.query(definition)).rows).toHaveLength(2)
})

test('no file holds the fields of an erased entity', async () => {
  const journal = folder()
  const secret = 'Zq7Xv9Kw3Jp5'
  const holders = () =>
    readdirSync(journal).filter(
      (name) =>
        name.startsWith('queries') &&
        [secret, Buffer.from(secret, 'utf16le')].some((text) =>
          readFileSync(join(journal, name)).includes(text),
        ),
    )
  await using first = await startNode({ journal })
  await first.entity(item, 'ada').ask('set', { a: `${secret}!` })
  await first.query(item)
  await first.stop()
  expect(holders()).not.toEqual([])
  await using next = await startNode({ journal })
  await next.admin.erase('item/ada')
  expect(holders()).toEqual([])
})

test('an actor in a worker can query', async () => {
  await using node = await startNode({ journal: folder(), threads: 1, load })
  const ref = node.entity(item, 'a')
  await ref.ask('set', { a: new Date(1) })
  expect(await ref.ask('find', { where: { a: { gt: new Date(0) } } }, { timeoutMs: 60_000 })).toMatchObject({
    rows: [{ key: 'a', fields: { a: new Date(1) } }],
  })
})

test.each([
  [{ where: { c: 1 } }, 'has no field "c"; it has a, b'],
  [{ orderBy: 'c' }, 'has no field "c"'],
  [{ where: { a: undefined } }, '"a" must be compared'],
  [{ where: { a: Number.NaN } }, '"a" must be compared'],
  [{ where: { a: { like: 'x' } } }, '"like" of "a"'],
  [{ where: { a: {} } }, 'is empty'],
  [{ where: { a: [1] } }, 'must be an object'],
  [{ limit: 1_001 }, 'from 0 to 1000'],
  [{ after: 'x' }, 'after is not'],
  [{ order: 'a' }, 'no option "order"'],
])('refuses %o', async (query, message) => {
  await using node = await startTestNode()
  await expect(node.query(item, query as never)).rejects.toMatchObject({
    code: 'query-invalid',
    message: expect.stringContaining(message),
  })
})

test('a query without a limit fails instead of returning a part', async () => {
  await using node = await startTestNode()
  await Promise.all(Array.from({ length: 1_001 }, (_, a) => node.entity(item, `k${a}`).ask('set', { a })))
  await expect(node.query(item)).rejects.toMatchObject({ code: 'query-too-large' })
  expect((await node.query(item, { where: { a: { gt: 0 } } })).rows).toHaveLength(1_000)
})

test('a list field takes only "contains", and a scalar field does not', async () => {
  await using node = await startTestNode()
  const definition = counter(({ note }) => ({ words: new Set(note.split(' ')), note }))
  await node.entity(definition, 'a').ask('set', { note: 'x y' })
  expect((await node.query(definition, { where: { words: { contains: 'y' } } })).rows).toHaveLength(1)
  for (const where of [
    { words: 'x' },
    { words: { ne: 'x' } },
    { words: { in: ['x'] } },
    { note: { contains: 'x' } },
  ])
    await expect(node.query(definition, { where })).rejects.toThrow('contains')
})

test('erasing an entity without records leaves it usable, and a sum is never rounded', async () => {
  await using node = await startNode({ journal: folder(), threads: 0 })
  const purse = defineEntity('purse', {
    state: () => ({ cents: 0 }),
    index: (state) => state,
    on: { set: ({ state }, cents: number) => (state.cents = cents) },
  })
  await expect(node.admin.erase(node.entity(purse, 'a'))).rejects.toMatchObject({ code: 'actor-unknown' })
  await node.entity(purse, 'a').ask('set', 2)
  await node.entity(purse, 'b').ask('set', Number.MAX_SAFE_INTEGER)
  await expect(node.query(purse, { sum: 'cents' })).rejects.toThrow('9007199254740993')
})
