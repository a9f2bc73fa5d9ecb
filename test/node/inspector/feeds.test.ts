// The inspector's feeds and reads, without a browser.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { applyChanges, changesBetween } from '../../../node/inspector/delta.ts'
import { durableActors, replayRange } from '../../../node/inspector/journal.ts'
import { inspectorApp } from '../../../node/inspector/app.ts'
import { notes, relay } from './fixture-app.ts'
import { readablePath } from '../../../node/commands/framework/format/readable-path.ts'
import { recordTraces } from '../../../node/inspector/trace-recording.ts'
import { sampleOf } from '../../../node/inspector/cluster-monitor.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { Timeline } from '../../../node/inspector/timeline.ts'

const overWire = (value) => JSON.parse(JSON.stringify(value))
const { signal } = new AbortController()

test('a delta turns one JSON value into another and leaves the first unchanged', () => {
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(0, 1, null, 'a'),
      fc.array(tie('value'), { maxLength: 2 }),
      fc.dictionary(fc.constantFrom('a', '0', '__proto__'), tie('value'), { maxKeys: 3 }),
    ),
  }))
  fc.assert(
    fc.property(value.map(overWire), value.map(overWire), (before, after) => {
      const original = overWire(before)
      expect(applyChanges(before, overWire(changesBetween(before, after)))).toEqual(after)
      expect(before).toEqual(original)
    }),
    { seed: 1, numRuns: 1_000 },
  )
})

test('a feed sends a snapshot and then only what has changed', async () => {
  await using node = await startNode({ apps: [inspectorApp] })
  await node.spawn(relay, 'first')
  const feed = node.apps.stream('inspector actors')[Symbol.asyncIterator]()
  expect((await feed.next()).value).toMatchObject([[[], { total: 1, actors: [{ path: 'first' }] }]])
  await node.admin.suspend('first')
  const { value: delta } = await feed.next()
  expect(delta).toContainEqual([['actors', '0', 'status'], 'suspended'])
  expect(JSON.stringify(delta)).not.toContain('first')
  await feed.return()
})

test('rates ignore replaced threads and restarted nodes', () => {
  const before = {
    atMs: 0,
    uptimeMs: 9_000,
    cpuMs: 0,
    threads: [
      { id: 0, handled: 10 },
      { id: 1, handled: 900 },
    ],
  }
  const after = {
    atMs: 2_000,
    uptimeMs: 11_000,
    cpuMs: 500,
    threads: [
      { id: 0, handled: 30 },
      { id: 2, handled: 1 },
    ],
  }
  expect(sampleOf(after, before)).toMatchObject({ rate: 10, cpu: 0.25 })
  expect(sampleOf({ ...after, uptimeMs: 1_000 }, before)).toMatchObject({ rate: null, cpu: null })
})

test.each([
  ['user/jos%C3%A9', 'user/josé'],
  ['user/a%2Fb%20%E2%80%AE', 'user/a%2Fb %E2%80%AE'],
  ['user/%FFabc', 'user/%FFabc'],
])('shows %s as %s', (path, shown) => {
  expect(readablePath(path)).toBe(shown)
})

test('a recording follows caused messages only, and removes its interceptor', async () => {
  await using node = await startNode()
  const [a, b] = [await node.spawn(relay, 'a'), await node.spawn(relay, 'b')]
  const recording = recordTraces(node, 'a', signal)
  await recording.next()
  await b.ask('pass', [])
  await expect(a.ask('pass', ['b', 'fail'])).rejects.toThrow('told to fail')
  const { value: spans } = await recording.next()
  expect(spans).toMatchObject([
    { from: 'a', to: 'b', error: 'RangeError', parentId: spans[1].id },
    { to: 'a', error: 'handler-failed', parentId: '' },
  ])
  await recording.return(undefined)
  expect(node.runtime.host.interceptors).toBeUndefined()
})

test('any node shows the history and the failover of an actor in a worker of another node', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await cluster.startAll(['a', 'b', 'c'], {
    load: ['test/node/inspector/fixture-app.ts'],
    threads: 1,
  })
  const timeline = new Timeline(a.node)
  const diary = await cluster.through(b.node.spawn(notes, 'diary', 'ada'))
  for (const text of ['one', 'two']) await cluster.through(diary.ask('add', text))
  await cluster.through(a.node.move(diary, { node: 'c' }))
  await cluster.clock.advance(5_000)
  cluster.kill('c')
  await cluster.clock.advance(20_000)
  const heads = await cluster.through(durableActors(a.node, 'di*'))
  expect(heads).toMatchObject([{ path: 'diary' }])
  for (const { node } of [a, b]) {
    const steps = await cluster.through(
      replayRange(node, { actor: 'diary', from: heads[0].firstSeq, to: heads[0].seq }, signal),
    )
    expect(steps.at(-1).state).toEqual({ owner: 'ada', texts: ['one', 'two'] })
  }
  const entries = Object.values(await cluster.through(timeline.read())).map(
    ({ kind, path, node, text }) => `${kind} ${path || node} ${text}`,
  )
  expect(entries.join('\n')).toMatch(
    /moved diary from b to c.*failover diary from c to [ab].*recovered diary.*node-lost c/s,
  )
})
