// Tests progress reporting and cancellation of node moves.
import { describe, expect, test } from 'vitest'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { traveller } from '../../hosting/threads/fixtures/movable-actors.ts'
import type { ClusterNode, TestClusterOptions } from '../../../../scenarios/testing/test-cluster.ts'
import type { MoveStep } from '../../../../node/cluster/moves/move-step.ts'

const load = [new URL('../../hosting/threads/fixtures/movable-actors.ts', import.meta.url).pathname]

/** Ada lives in a. */
async function begin(cluster: TestCluster, failpoint?: (step: MoveStep) => void) {
  const options = { load, threads: 1, ...(failpoint && { failpoint }) }
  const nodes = await cluster.startAll(['a', 'b', 'c'], options)
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
  const ada = await cluster.through(nodes[0]!.node.spawn(traveller, 'ada'))
  ada.tell('add', 7)
  return { nodes: nodes as [ClusterNode, ClusterNode, ClusterNode], ada }
}

describe('a move that is cancelled', () => {
  test.each(['booked', 'quiesced', 'captured', 'sent', 'loaded'] as const)(
    'when it is %s leaves the root in place and movable',
    async (step) => {
      await using cluster = new TestCluster()
      const recall = new AbortController()
      const { nodes, ada } = await begin(cluster, (at) => {
        if (at === step) recall.abort()
      })
      const [a, b] = nodes
      const move = a.node.move(ada, { node: 'b', signal: recall.signal })
      await expect(cluster.through(move)).rejects.toMatchObject({ code: 'move-given-up', outcome: 'known' })
      expect(a.cluster.facts.home('ada')?.node).toBe('a')
      expect(await cluster.through(ada.ask('count'))).toBe(7)
      await cluster.advance(50)
      expect(b.cluster.moves.arriving).toBe(0)
      await cluster.through(a.node.move(ada, { node: 'b' }))
      expect(await cluster.through(ada.ask('count'))).toBe(7)
    },
  )

  test('after the commit still succeeds', async () => {
    await using cluster = new TestCluster()
    const recall = new AbortController()
    const { nodes, ada } = await begin(cluster, (at) => {
      if (at === 'decided') recall.abort()
    })
    await cluster.through(nodes[0].node.move(ada, { node: 'b', signal: recall.signal }))
    expect(nodes[0].cluster.facts.home('ada')?.node).toBe('b')
    expect(await cluster.through(ada.ask('count'))).toBe(7)
  })

  test.each([0, 1])('by another node does not wait for a handler that runs in thread %i', async (thread) => {
    await using cluster = new TestCluster()
    const { nodes } = await begin(cluster)
    const bob = await cluster.through(nodes[0].node.spawn(traveller, { name: 'bob', place: { thread } }))
    bob.tell('never')
    await cluster.advance(10)
    const recall = new AbortController()
    const move = nodes[2].node.move(bob, { node: 'b', signal: recall.signal })
    const startMs = cluster.clock.now()
    cluster.clock.alarm(startMs + 100, () => recall.abort())
    await expect(cluster.through(move)).rejects.toMatchObject({ code: 'move-given-up' })
    expect(cluster.clock.now() - startMs).toBeLessThan(200)
  })

  test('before it has begun moves nothing', async () => {
    await using cluster = new TestCluster()
    const { nodes, ada } = await begin(cluster)
    const move = nodes[0].node.move(ada, { node: 'b', signal: AbortSignal.abort() })
    await expect(cluster.through(move)).rejects.toMatchObject({ code: 'move-given-up' })
  })
})

test('reports the progress of a large move', async () => {
  const shape: TestClusterOptions['shape'] = { latencyMs: 1, bytesPerMs: 1_000 }
  await using cluster = new TestCluster({ shape })
  const { nodes, ada } = await begin(cluster)
  for (let piece = 0; piece < 4; piece++) ada.tell('note', new Uint8Array(500_000))
  await cluster.through(ada.ask('count'))
  const told: [done: number, all: number][] = []
  const progress = (done: number, all: number): void => void told.push([done, all])
  const { bytes } = await cluster.through(nodes[2].cluster.moves.move('ada', { node: 'b' }, { progress }))
  expect(told.length).toBeGreaterThan(5)
  expect(told.every(([done, all]) => all === bytes && done < all)).toBe(true)
  expect(told.map(([done]) => done)).toEqual(told.map(([done]) => done).toSorted((a, b) => a - b))
  expect(told.at(-1)![0]).toBeGreaterThan(bytes / 2)
})

test('reports a failed thread handoff and keeps the root on the main thread', async () => {
  await using cluster = new TestCluster()
  const { nodes, ada } = await begin(cluster)
  const [a, b, c] = nodes
  const moved = await cluster.through(c.cluster.moves.move('ada', { node: 'b', thread: 7 }))
  expect(moved).toMatchObject({ to: 'b', stranded: { code: 'thread-unknown' } })
  expect(b.cluster.moves.stranded).toBe(1)
  const events = b.node.runtime.host.events.recent()
  expect(events.flatMap(({ kind, subject }) => (kind === 'stranded' ? [subject.path] : []))).toEqual(['ada'])
  expect(await cluster.through(ada.ask('count'))).toBe(7)
  expect((await cluster.through(a.cluster.moves.move('ada', { node: 'a', thread: 1 }))).stranded).toBeNull()
})
