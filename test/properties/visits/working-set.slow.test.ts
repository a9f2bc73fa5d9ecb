// With visits, entities that are used again and again end up in memory, and those that are used once do not.
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { newcomersMax } from '../../../node/hosting/entities/newcomers.ts'
import { visitPolicy } from '../../../node/hosting/visits/visit-policy.ts'
import { till } from './tills.ts'

const load = [new URL('tills.ts', import.meta.url).href]
const keys = Array.from({ length: 2 * newcomersMax }, (_, at) => `k${at}`)

async function activeAfter(rounds: number, asksInRow: number): Promise<number> {
  const policy = { ...visitPolicy, activationsFirst: 0 }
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
