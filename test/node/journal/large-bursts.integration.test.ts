// Bursts of large states wait for a real disk, and small entities go on beside them.
import { expect, test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { startNode } from '../../../index.ts'
import { temporaryFolder } from '../../actors/ledger/support.ts'
import { page } from './large-page.ts'

test.for([
  [0, 1],
  [0, 60],
  [3, 1],
  [3, 60],
])('with %i workers and %i large entities', async ([threads, entities]) => {
  await using node = await startNode({
    threads,
    journal: temporaryFolder(),
    load: [`${import.meta.dirname}/large-page.ts`],
  })
  const edit = (key, length) => node.entity(page, key).ask('edit', length, { timeoutMs: 60_000 })
  const numbers = Array.from({ length: 120 }, (_, number) => number)
  const large = Promise.all(numbers.map((number) => edit(`k${number % entities}`, 1_000_000)))
  expect(await Promise.race([large, edit('small', 1)])).toBe(1)
  expect(await large).toEqual(numbers.map((number) => Math.floor(number / entities) + 1))
})

const patient = { timeoutMs: 60_000 }

test.for([
  [
    'large replies to keyed asks',
    60,
    (node, key, round) =>
      node
        .entity(page, key)
        .ask('echo', 1_000_000, { ...patient, idempotencyKey: `key ${round}` })
        .then((text) => Number(text[0])),
  ],
  ['states of 15 kB', 4_000, (node, key) => node.entity(page, key).ask('edit', 15_000, patient)],
])('with %s', async ([, entities, write]) => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const { node } = await cluster.start('a', { load: [`${import.meta.dirname}/large-page.ts`] })
  const sleep = () => new Promise((resolve) => cluster.clock.alarm(cluster.clock.now() + 5, resolve))
  cluster.diskOf('a').hook = ({ path }) => (path.includes('log/') ? { delay: sleep() } : undefined)
  for (const round of [1, 2]) {
    const writes = Array.from({ length: entities }, (_, key) => write(node, `k${key}`, round))
    expect(new Set(await cluster.through(Promise.all(writes)))).toEqual(new Set([round]))
  }
})

test('with mirrors on a slow network', async () => {
  await using cluster = new TestCluster({ journal: 'disk', shape: { latencyMs: 20 } })
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], {
    load: [`${import.meta.dirname}/large-page.ts`],
  })
  await cluster.advance(5_000)
  const numbers = Array.from({ length: 120 }, (_, number) => number)
  const edits = numbers.map((number) =>
    node.entity(page, `k${number % 30}`).ask('edit', 1_000_000, { timeoutMs: 60_000 }),
  )
  expect(await cluster.through(Promise.all(edits))).toEqual(
    numbers.map((number) => Math.floor(number / 30) + 1),
  )
})

test('a disk that stalls still gives the fault, and loses no accepted write', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const { node } = await cluster.start('a', { load: [`${import.meta.dirname}/large-page.ts`] })
  const pages = Array.from({ length: 120 }, (_, key) => node.entity(page, `k${key}`))
  const editAll = (length) =>
    Promise.all(pages.map((ref) => ref.ask('edit', length, { timeoutMs: 60_000 }).catch(({ code }) => code)))
  await cluster.through(editAll(1))
  const stall = Promise.withResolvers()
  cluster.diskOf('a').hook = ({ path }) => (path.includes('log/') ? { delay: stall.promise } : undefined)
  const burst = editAll(1_000_000)
  await cluster.advance(5_000)
  stall.resolve()
  const outcomes = await cluster.through(burst)
  expect(new Set(outcomes)).toEqual(new Set([2, 'journal-busy']))
  await cluster.advance(5_000)
  expect(await cluster.through(editAll(1))).toEqual(outcomes.map((outcome) => (outcome === 2 ? 3 : 2)))
})
