// Tests recovery from closed sessions and rejection by peers.
import { expect, test } from 'vitest'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { frozenCallMsMax } from '../../../../node/cluster/peers/member-links.ts'
import { restless, sleeper } from '../fixtures/hanging-actors.ts'
import { compiled } from '../../../../runtime/definitions/definition.ts'
import type { ClusterNode } from '../../../../scenarios/testing/test-cluster.ts'
import type { Exit } from '../../../../runtime/protocol/exit.ts'

const counterFile = new URL('../../../../scenarios/stories/hello/counter.ts', import.meta.url).pathname
const sleepersFile = new URL('../fixtures/hanging-actors.ts', import.meta.url).pathname

async function opened(cluster: TestCluster): Promise<[ClusterNode, ClusterNode, ClusterNode]> {
  const nodes = await cluster.startAll(['a', 'b', 'c'], { load: [counterFile, sleepersFile] })
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
  return nodes as [ClusterNode, ClusterNode, ClusterNode]
}

test('replaces a cut session and recovers a lost termination notice', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await opened(cluster)
  const clicks = await cluster.through(a.node.spawn(counter, { name: 'clicks', place: { node: 'b' } }))
  expect(await cluster.through(clicks.ask('value'))).toBe(0)
  const ends: Exit['cause'][] = []
  clicks.watch(({ cause }) => ends.push(cause))
  await cluster.advance(50)
  const talk = a.cluster.talk(b.cluster.member)!
  talk.end()
  b.node.find('clicks')!.stop()
  await cluster.advance(100)
  expect([ends, b.node.runtime.cellAt('clicks')]).toEqual([[], undefined])
  await cluster.advance(1_000)
  expect(ends).toEqual(['stopped'])
  const next = await cluster.through(b.node.spawn(counter, 'clicks'))
  expect(next.path).toBe(clicks.path)
  expect(await cluster.through(clicks.ask('value'))).toBe(0)
  expect(a.cluster.talk(b.cluster.member)).not.toBe(talk)
  expect(a.cluster.facts.memberCount).toBe(3)
})

test('a revoked node detects its exclusion and fails pending calls', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await opened(cluster)
  await cluster.through(b.node.spawn(sleeper, 'sleeper'))
  const heard: unknown[] = []
  c.node.runtime.host.events.follow(({ kind, detail }) => {
    if (kind === 'node-expelled') heard.push((detail as { readonly code?: string } | undefined)?.code)
  })
  const codeOf = (fault: { readonly code: string }): string => fault.code
  const ask = c.node.find('sleeper')!.ask('sleep', undefined, { timeoutMs: 600_000 }).catch(codeOf)
  const call = c.cluster.spawn(requestFor('b')).catch(codeOf)
  await cluster.advance(100)
  const decision = { why: 'stolen', atMs: 1, by: 0, facts: [] }
  await cluster.through(a.cluster.councilClient.proposals.propose({ type: 'revoke', peer: 'c', decision }))
  await cluster.advance(3_000)
  expect([heard[0], c.cluster.member]).toEqual(['member-revoked', 0])
  expect(await Promise.all([ask, call])).toEqual(['node-lost', 'node-lost'])
})

test('times out pending calls after losing the quorum', async () => {
  await using cluster = new TestCluster()
  const [a] = await opened(cluster)
  const call = a.cluster.spawn(requestFor('b')).catch(({ code }: { readonly code: string }) => code)
  await cluster.advance(100)
  cluster.kill('b')
  cluster.kill('c')
  const killedMs = cluster.clock.now()
  expect(await cluster.through(call)).toBe('node-lost')
  expect(cluster.clock.now() - killedMs).toBeLessThan(frozenCallMsMax + 3_000)
  expect(a.cluster.facts.memberCount).toBe(3)
})

/** A root that never starts. */
function requestFor(node: string): Parameters<ClusterNode['cluster']['spawn']>[0] {
  return {
    definition: compiled(restless),
    place: { node },
    onNodeLoss: 'stop',
    options: { name: 'restless' },
    args: [],
  }
}
