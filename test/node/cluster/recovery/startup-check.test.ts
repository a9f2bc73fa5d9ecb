// A voter that starts from an old copy of its folders must not vote with that council log.
import { expect, test } from 'vitest'
import { planStartup } from '../../../../node/cluster/recovery/startup-check.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { StartupCheckDeps } from '../../../../node/cluster/recovery/startup-check.ts'

const ahead = { committed: 1_000_000, lastTerm: 1 }

test.each([
  ['is behind, with a shorter journal', 5, { ...ahead, journalPosition: 9 }, 0],
  ['is only behind', 9, { ...ahead, journalPosition: 9 }, 3],
  ['is complete, with a shorter journal', 5, { committed: 1, lastTerm: 1, journalPosition: 9 }, 3],
  ['is behind, with a wiped journal', 1, { ...ahead, journalPosition: 9 }, 3],
  ['cannot be compared', 5, undefined, 3],
])('a council log that %s', async (_, journalPosition, response, voters) => {
  await using cluster = new TestCluster()
  await cluster.startAll(['a', 'b', 'c'])
  await cluster.advance(3_000)
  cluster.kill('c')
  const { disk } = cluster.remainsOf('c')!
  disk.clock = cluster.clock
  const renamed: string[] = []
  disk.rename = async (from) => void renamed.push(from)
  const deps = {
    name: 'c',
    clock: cluster.clock,
    trust: { identity: { peer: cluster.peerOf('c') } },
    storage: { disk, folder: 'council' },
    control: { json: async () => response ?? Promise.reject(new Error('unreachable')) },
    seeds: [{ addresses: ['a'] }],
    knownPeers: [],
    journalPosition,
    warn() {},
  }
  const plan = await cluster.through(planStartup(deps as unknown as StartupCheckDeps))
  expect([plan.voters.length, renamed]).toEqual([voters, voters === 0 ? ['council'] : []])
})
