// With visits, entities that are used again and again end up in memory, and those that are used once do not.
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { newcomersMax } from '../../../node/hosting/entities/newcomers.ts'
import { visitPolicy } from '../../../node/hosting/visits/visit-policy.ts'
import { DatabaseConnection, DatabaseServer } from '../../../scenarios/sim/database/database-connection.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { till } from './tills.ts'
import { countVisits } from './watch-visits.ts'

const load = [new URL('tills.ts', import.meta.url).href]
const policy = { ...visitPolicy, activationsFirst: 0 }
const keys = Array.from({ length: 2 * newcomersMax }, (_, at) => `k${at}`)

async function activeAfter(rounds: number, asksInRow: number): Promise<number> {
  await using node: any = await startTestNode({ threads: 1, load, visitPolicy: policy, strict: false } as any)
  for (let round = 0; round < rounds; round++) {
    for (let from = 0; from < keys.length; from += 512)
      for (let ask = 0; ask < asksInRow; ask++) {
        const replies = keys.slice(from, from + 512).map((key) => node.entity(till, key).ask('add', 1))
        await node.advance(100)
        await Promise.all(replies)
      }
    await node.advance(2_000)
  }
  return keys.filter((key) => node.coordinator.directory.homes.get(`till/${key}`) !== undefined).length
}

test('a working set stays after its third round', async () => {
  expect(await activeAfter(2, 1)).toBeLessThan(keys.length / 100)
  expect(await activeAfter(3, 1)).toBe(keys.length)
})

test('three asks in a row are one use', async () => {
  expect(await activeAfter(1, 3)).toBeLessThanOrEqual(newcomersMax)
})

test.each(['mirrors', 'database'])('in a cluster on %s, an entity stays at its second ask', async (kind) => {
  const [server, few] = [new DatabaseServer(), keys.slice(0, 60)]
  await using cluster = new TestCluster(
    kind === 'database'
      ? { store: (process) => new DatabaseConnection(server, process) }
      : { journal: 'disk' },
  )
  const names = ['a', 'b', 'c']
  await cluster.startAll(names, { load, threads: 1, visitPolicy: policy })
  const nodes: any[] = names.map((name) => cluster.node(name).node)
  const isActive = (key) => nodes.some((node) => node.coordinator.directory.homes.get(`till/${key}`))
  // The ask that makes a node announce a type is never a visit.
  await cluster.through(Promise.all(nodes.map((node) => node.entity(till, 'first').ask('add', 1))))
  await cluster.advance(2_000)
  const [visits, rounds] = [countVisits(), [] as number[][]]
  for (const [round, entry] of nodes.entries()) {
    await cluster.advance(2_000)
    const replies = await cluster.through(
      Promise.all(few.map((key) => entry.entity(till, key).ask('add', 1))),
    )
    expect(replies).toEqual(few.map(() => round + 1))
    await cluster.advance(100)
    rounds.push([visits(), few.filter(isActive).length])
  }
  expect(rounds).toEqual([
    [60, 0],
    [60, 60],
    [60, 60],
  ])
})
