// Sums and deep offsets, compared with the same computation in JavaScript.
import { expect } from 'vitest'
import { defineEntity } from 'troupe'
import type { Node } from 'troupe'

const item = defineEntity('item', {
  state: () => ({ tags: [] as string[], kind: 0, value: 0 as number | null }),
  index: (state) => state,
  on: { set: (self, state: any) => void (self.state = state) },
})

const odd = [0, -1, 1, null, 2 ** 40 + 1, -(2 ** 45) - 3, 0.5, -2.25]

export async function checkSumsAndOffsets(node: Node): Promise<void> {
  const states = Array.from({ length: 400 }, (_, at) => ({
    tags: [`t${at % 2}`, 'all'],
    kind: at % 3,
    value: at % 9 === 0 ? (odd[(at / 9) % odd.length] as number | null) : at * 7 - 900,
  }))
  const keyOf = (at: number): string => String(1_000 + at)
  await Promise.all(states.map((state, at) => node.entity(item, keyOf(at)).ask('set', state)))
  const sumOf = (some: typeof states): number => some.reduce((sum, { value }) => sum + (value ?? 0), 0)
  expect((await node.query(item, { sum: 'value' })).sum).toBe(sumOf(states))
  for (const groupBy of ['kind', 'tags'] as const) {
    const { groups = [] } = await node.query(item, { groupBy, sum: 'value' })
    expect(groups).toHaveLength(3)
    for (const { value, count, sum } of groups) {
      const own = states.filter((state) => [state[groupBy]].flat().includes(value as never))
      expect([count, sum]).toEqual([own.length, sumOf(own)])
    }
  }
  for (const offset of [250, 397, 398, 500]) {
    const { rows, next, total } = await node.query(item, { offset, limit: 2, count: true })
    expect(rows.map(({ key }) => key)).toEqual([offset, offset + 1].filter((at) => at < 400).map(keyOf))
    expect([total, next !== null]).toEqual([400, offset < 398])
  }
  await node.entity(item, '0').ask('set', states[0])
  expect((await node.query(item, { offset: 250, limit: 2, count: true })).rows[0]?.key).toBe(keyOf(249))
}
