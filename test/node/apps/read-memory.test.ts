import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { memoryBudget } from '../../../node/platform/memory/memory-budget.ts'
import { ReadMemory } from '../../../node/apps/read-memory.ts'

/** The most loads that ran at once. */
async function peakOf(state: unknown): Promise<number> {
  await using node = await startTestNode()
  const memory = new ReadMemory('all', node.runtime.host.clock)
  let [running, peak] = [0, 0]
  async function read(): Promise<unknown> {
    peak = Math.max(peak, ++running)
    await new Promise((resolve) => setImmediate(resolve))
    running--
    return state
  }
  await Promise.all(Array.from({ length: 40 }, (_, key) => memory.load(`item/${key}`, read)))
  memory.release()
  return peak
}

test('a read loads four large states at a time, and more of small ones', async () => {
  expect(await peakOf({ text: 'x'.repeat(1_000_000) })).toBe(4)
  expect(await peakOf({ text: 'x' })).toBeGreaterThan(4)
})

test('rows that exceed the budget together are refused', async () => {
  await using node = await startTestNode()
  const memory = new ReadMemory('all', node.runtime.host.clock)
  const row = { key: 'a', fields: { tags: ['x'.repeat(500_000), 'x'.repeat(500_000)] } }
  const rows = Array.from({ length: memoryBudget.capacityBytes / 900_000 }, () => row)
  expect(() => memory.hold(rows)).toThrow('it reads more than')
  memory.release()
})

test.each([
  [0.01, 1.2, 'query-too-large'],
  [0.4, 1.2, 'query-too-large'],
  [0.4, 0.9, 'ok'],
  [0.6, 0.9, 'requests-full'],
])(
  'while others hold %f of the budget, a read of %f in small parts ends as %s',
  async (held, needed, end) => {
    await using node = await startTestNode()
    const { capacityBytes } = memoryBudget
    const [other, memory] = ['other', 'all'].map((name) => new ReadMemory(name, node.runtime.host.clock))
    const row = { text: 'x'.repeat(capacityBytes / 1_000) }
    const read = async (reader: ReadMemory, share: number) => {
      for (let part = 0; part < 1_000 * share; part++) reader.hold([row])
      return 'ok'
    }
    try {
      await read(other, held)
      expect(await read(memory, needed).catch(({ code }) => code)).toBe(end)
    } finally {
      other.release()
      memory.release()
    }
  },
)
