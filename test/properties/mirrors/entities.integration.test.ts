// C-ACKED for entities: acknowledged records survive node loss and shard moves, given time to resync between losses.
import { expect, test } from 'vitest'
import { diary } from './diary.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import type { Node } from '../../../node/node.ts'

const load = [new URL('diary.ts', import.meta.url).pathname]
const names = ['a', 'b', 'c', 'd']
const keys = Array.from({ length: 10 }, (_, index) => `k${index}`)
const runs = Number(process.env['TEST_RUNS'] ?? 4)
const from = Number(process.env['TEST_SEED'] ?? 1)

/** Each node has a live mirror and no shard handoff is pending. */
function isCalm(cluster: TestCluster): boolean {
  return cluster.running.every(({ cluster: own }) => {
    const mirrors = own.facts.member(own.member)?.mirrors ?? []
    const isMirrored = mirrors.length > 0 && mirrors.every((one) => own.facts.member(one) !== undefined)
    return own.mayAct && isMirrored && own.facts.shards().every((shard) => shard.from === 0)
  })
}

async function story(seed: number): Promise<string[]> {
  const random = seededRandom(`entities ${seed}`)
  await using cluster = new TestCluster({ seed, journal: seed % 2 === 0 ? 'disk' : 'memory' })
  const begin = (node: Node): void => node.entities(diary, { idleMs: 300 })
  for (const { node } of await cluster.startAll(names, { load })) begin(node)
  const acked = new Map<string, string[]>(keys.map((key) => [key, []]))
  const write = async (key: string, line: string): Promise<void> => {
    const by = cluster.running[random.integer(cluster.running.length)]!
    await by.node.entity(diary, key).ask('write', line, { timeoutMs: 2_000 })
    acked.get(key)!.push(line)
  }
  for (let round = 0; round < 6; round++) {
    await cluster.until(() => isCalm(cluster))
    await cluster.advance(1_000)
    for (let index = 0; index < 30; index++)
      write(keys[index % keys.length]!, `${round} ${index}`).catch(() => undefined)
    await cluster.advance(random.integer(12))
    const away = names[random.integer(names.length)]!
    cluster.kill(away)
    // Asks from the lost node never complete.
    await cluster.advance(2_500)
    await cluster.until(() => isCalm(cluster))
    begin((await cluster.start(away, { load })).node)
  }
  await cluster.until(() => isCalm(cluster))
  const violations: string[] = []
  for (const key of keys) {
    const lines = await cluster.through(cluster.running[0]!.node.entity(diary, key).ask('lines'))
    for (const line of acked.get(key)!)
      if (!lines.includes(line)) violations.push(`seed ${seed}: "${key}" has lost "${line}"`)
  }
  return violations
}

test('an entity keeps its acknowledged records for any seed', async () => {
  const violations: string[] = []
  for (let seed = from; seed < from + runs; seed++)
    violations.push(...(await story(seed).catch((error: unknown) => [`seed ${seed}: ${String(error)}`])))
  expect(violations).toEqual([])
}, 3_600_000)
