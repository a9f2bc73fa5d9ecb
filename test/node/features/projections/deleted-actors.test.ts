// What deleted entities leave in projections and in the journal, against counts that the test keeps.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { defineEntity, defineWorkflow, Fault, startNode, workflowResult } from '../../../../index.ts'
import { startTestNode } from '../../../../scenarios/testing/index.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { page } from '../../journal/large-page.ts'
import { cart } from './cart.ts'

const load = [`${import.meta.dirname}/cart.ts`]
const dayMs = 86_400_000
const totals = (options = {}) => ({
  name: 'totals',
  state: () => ({ added: 0, closed: 0 }),
  on: { added: (state) => void state.added++, $forgotten: (state) => void state.closed++ },
  ...options,
})

async function storedText(node, prefix) {
  const { journal } = node.runtime.host.durability
  const heads = (await journal.heads(undefined, 1_000)).filter(({ id }) => id.startsWith(prefix))
  const records = await Promise.all(heads.map(({ id }) => journal.read(id, 0, 1_000)))
  return Buffer.concat(records.flat().map(({ body }) => body)).toString('latin1')
}

test.each([1, 2])(
  'a projection counts reused keys once through crashes, and keeps no dead cursor (seed %i)',
  async (seed) => {
    await using cluster = new TestCluster({ journal: 'disk' })
    const options = { load }
    await cluster.startAll(['a', 'b', 'c'], options)
    const project = (spec = totals()) => cluster.through(cluster.node('a').node.project(spec))
    const askAll = (keys, name) =>
      cluster.through(
        Promise.all(keys.map((key) => cluster.node('b').node.entity(cart, `k${key}`).ask(name, ''))),
      )
    let projection = await project()
    let count = 0
    const round = fc.tuple(fc.uniqueArray(fc.nat(30), { minLength: 8 }), fc.nat(1_500))
    for (const [keys, crashMs] of fc.sample(round, { seed, numRuns: 4 })) {
      await askAll(keys, 'add')
      await cluster.advance(2_000)
      await askAll(keys, 'close')
      await cluster.advance(crashMs)
      cluster.kill('a')
      await cluster.start('a', options)
      projection = await project()
      await cluster.through(projection.reached())
      count += keys.length
      expect(projection.state).toEqual({ added: count, closed: count })
      await cluster.advance(5_000)
    }
    const stored = await cluster.through(storedText(cluster.node('a').node, '$projection/totals'))
    expect(stored.split('cart/').length - 1).toBeLessThan(4)

    await cluster.through(projection.stop())
    const [rebuilt, fresh] = [await project(totals({ version: 2 })), await project(totals({ name: 'fresh' }))]
    await cluster.through(Promise.all([rebuilt.reached(), fresh.reached()]))
    expect(rebuilt.state).toEqual(fresh.state)
  },
)

test.each(['node', 'cluster'])(
  'the expiry of a key is no second deletion with the scope %s',
  async (scope) => {
    await using node = await startTestNode()
    const projection = await node.project(totals({ scope }))
    await node.entity(cart, 'a').ask('add', 'private', { retry: true })
    await projection.reached()
    await node.entity(cart, 'a').ask('close')
    await node.advance(1_500_000)
    await projection.reached()
    expect(await storedText(node, 'cart/')).toContain('(keys)')
    expect(projection.state).toEqual({ added: 1, closed: 1 })
    const late = await node.project(totals({ scope, name: 'late' }))
    await late.reached()
    expect(late.state.closed).toBe(1)
  },
)

test.for([1, 100])('the replies of %i keys of a deleted actor expire', async (keys) => {
  await using node = await startTestNode()
  const add = (key) => node.entity(cart, 'a').ask('add', 'private', { idempotencyKey: `key ${key}` })
  const projection = await node.project(totals())
  for (let key = 0; key < keys; key++) await add(key)
  await node.entity(cart, 'a').ask('close')
  await node.advance(dayMs - 60_000)
  expect(await add(0)).toBe('private')
  await node.advance(3_600_000)
  expect(await storedText(node, 'cart/')).not.toContain('private')
  expect(projection.state).toEqual({ added: keys, closed: 1 })
})

test('a live stream archives the cursors of deleted actors, and gives each event of a reused key once', async () => {
  await using node = await startTestNode()
  const counts = { added: 0, $forgotten: 0 }
  const stop = new AbortController()
  const reading = (async () => {
    for await (const { event } of node.events({ scope: 'cluster', live: true, signal: stop.signal }))
      counts[event]++
  })()
  for (const name of ['add', 'close', 'add']) {
    await Promise.all(Array.from({ length: 1_100 }, (_, key) => node.entity(cart, `k${key}`).ask(name, '')))
    await node.advance(1_000)
  }
  stop.abort()
  await reading
  expect(counts).toEqual({ added: 2_200, $forgotten: 1_100 })
  expect(await node.runtime.host.durability.journal.head('$projection/$stream-0/keys$lasting')).toBeDefined()
})

test('steps that end together release their keys in few writes, and the replies expire', async () => {
  const order = defineWorkflow('order', (flow) => flow.ask(till, 'one', 'pay'))
  const till = defineEntity('till', {
    state: () => ({ paid: 0 }),
    on: { pay: ({ state }) => `receipt ${++state.paid}` },
  })
  await using node = await startTestNode()
  await Promise.all(Array.from({ length: 12 }, (_, key) => node.entity(order, `k${key}`).ask('start')))
  await node.advance(1_000)
  expect(await storedText(node, 'till/')).toContain('receipt 12')
  expect((await node.runtime.host.durability.journal.head('till/one')).seq).toBeLessThan(12 + 4)
  await node.advance(1_500_000)
  expect(await storedText(node, 'till/')).not.toContain('receipt')
})

test('the refusal of a step expires too', async () => {
  const bank = defineEntity('bank', {
    state: () => ({}),
    on: {
      pay: () => {
        throw new Fault('card-declined', 'private', { hint: 'Use another card.' })
      },
    },
  })
  const order = defineWorkflow('order', (flow) => flow.ask(bank, 'one', 'pay').catch(() => undefined))
  await using node = await startTestNode()
  await node.entity(order, 'a').ask('start')
  await node.advance(1_000)
  expect(await storedText(node, 'bank/')).toContain('private')
  await node.advance(1_500_000)
  expect(await storedText(node, 'bank/')).not.toContain('private')
})

test.for(['stops', 'crashes'])(
  'a projection that %s after an expiry gets no second deletion from the compacted journal',
  async (end) => {
    await using cluster = new TestCluster({ journal: 'disk' })
    const start = async () => {
      const { node } = await cluster.start('a', {
        load: [...load, `${import.meta.dirname}/../../journal/large-page.ts`],
      })
      return { node, projection: await cluster.through(node.project(totals({ scope: 'node' }))) }
    }
    const { node } = await start()
    await cluster.through(node.entity(cart, 'a').ask('add', 'private', { retry: true }))
    await cluster.through(node.entity(cart, 'a').ask('close'))
    await cluster.advance(5_000)
    // No handler takes these records, and compaction drops all but the last.
    for (const length of [1, 2, 3]) await cluster.through(node.entity(page, 'a').ask('edit', length))
    await cluster.advance(1_500_000)
    expect(await cluster.through(storedText(node, 'cart/'))).toContain('(keys)')
    await cluster.through(node.runtime.host.durability.journal.own.compact({ erases: true }))
    if (end === 'stops') await cluster.through(cluster.stop('a'))
    else cluster.kill('a')
    const { projection } = await start()
    await cluster.through(projection.reached())
    expect(projection.state).toEqual({ added: 1, closed: 1 })
  },
)

test('no key of a run that asks one entity again and again is archived for good', async () => {
  const order = defineWorkflow('order', async (flow) => {
    for (let step = 0; step < 100; step++) await flow.ask(cart, 'a', 'add', 'private')
    await flow.ask(cart, 'a', 'close')
    await flow.ask(cart, 'a', 'add', 'public')
  })
  await using node = await startNode({ journal: temporaryFolder(), threads: 0 })
  await node.entity(order, 'a').ask('start', undefined, { timeoutMs: 60_000 })
  await workflowResult(node.entity(order, 'a'))
  const stored = await storedText(node, 'cart/a/keys$lasting')
  expect(await storedText(node, 'cart/')).toContain('public')
  expect(stored).toBe('')
})
