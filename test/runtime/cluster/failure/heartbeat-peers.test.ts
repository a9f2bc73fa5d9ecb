// Heartbeat peer selection: symmetric, bounded and including all voters.
import { expect, test } from 'vitest'
import {
  heartbeatPeersOf,
  fullMeshMembersMax,
  neighboursMax,
} from '../../../../runtime/cluster/failure/heartbeat-peers.ts'
import { expulsionSilenceMs } from '../../../../runtime/cluster/failure/timing.ts'
import { SimulatedCluster } from './simulated-cluster.ts'

const votersMax = 5

/** Unordered member numbers with gaps; the first five vote. */
function clusterOf(count: number): { readonly member: number; readonly isVoter: boolean }[] {
  return Array.from({ length: count }, (_, index) => ({
    member: ((index * 7) % count) * 3 + 1,
    isVoter: index < votersMax,
  }))
}

test.each([1, 2, 5, fullMeshMembersMax])('a cluster of %i forms a full mesh', (count) => {
  const members = clusterOf(count)
  for (const { member } of members) expect(heartbeatPeersOf(members, member).size).toBe(count - 1)
})

test.each([fullMeshMembersMax + 1, 40, 100])(
  'in a cluster of %i peers are symmetric, and bounded except for voters',
  (count) => {
    const members = clusterOf(count)
    for (const { member, isVoter } of members) {
      const peers = heartbeatPeersOf(members, member)
      for (const other of peers) expect(heartbeatPeersOf(members, other).has(member)).toBe(true)
      for (const one of members)
        if (one.isVoter && one.member !== member) expect(peers.has(one.member)).toBe(true)
      expect(peers.has(member)).toBe(false)
      if (isVoter) expect(peers.size).toBe(count - 1)
      else expect(peers.size).toBeLessThanOrEqual(votersMax + neighboursMax * 2)
      expect(peers.size).toBeGreaterThanOrEqual(neighboursMax * 2)
    }
  },
)

test.each([
  ['one that only follows', (leader: number) => (leader === 20 ? 21 : 20)],
  ['one that votes', (leader: number) => (leader === 2 ? 3 : 2)],
  ['the one that leads', (leader: number) => leader],
])('a cluster of forty detects the crash of %s as fast as a small one', (_, pick) => {
  const cluster = new SimulatedCluster({ count: 40, voters: votersMax, seed: 'forty' })
  cluster.run(8_000)
  const dead = pick(cluster.leader!)
  cluster.kill(dead)
  expect(cluster.untilRemoved(dead)).toBeLessThan(1_500)
  const stopped = pick(cluster.leader!) + 5
  cluster.stop(stopped, Infinity)
  expect(cluster.untilRemoved(stopped)).toBeLessThan(expulsionSilenceMs + 200)
  cluster.run(5_000)
  expect([...cluster.removals.keys()]).toEqual([dead, stopped])
  expect(cluster.trespasses).toEqual([])
})
