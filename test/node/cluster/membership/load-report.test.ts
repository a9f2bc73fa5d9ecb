// Tests load reporting and its effect on placement.
import { expect, test } from 'vitest'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import { loadEveryMs, loadOf, loadStepMin } from '../../../../node/cluster/membership/load-report.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { NodeUsage } from '../../../../runtime/contracts/usage.ts'

const counterFile = new URL('../../../../scenarios/stories/hello/counter.ts', import.meta.url).pathname

test('load is the maximum of main-thread, worker and memory load', () => {
  const idle = { mainShare: 0.1, threadShares: [0, 0.1], memoryShare: 0.5 }
  expect(loadOf(idle)).toBe(0.1)
  expect(loadOf({ ...idle, threadShares: [1, 0.5] })).toBe(0.75)
  expect(loadOf({ ...idle, memoryShare: 0.9 })).toBeCloseTo(0.5)
  expect(loadOf({ mainShare: 1.2, threadShares: [], memoryShare: 1.1 })).toBe(1)
  expect(loadOf({ mainShare: 0, threadShares: [], memoryShare: 0 })).toBe(0)
})

/** A fake event loop with adjustable utilization. */
class Loop {
  share = 0
  readonly #nowMs: () => number
  #sinceMs = 0
  #idleMs = 0
  #activeMs = 0

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  readonly usage = (): NodeUsage => {
    const passedMs = this.#nowMs() - this.#sinceMs
    this.#sinceMs = this.#nowMs()
    this.#activeMs += passedMs * this.share
    this.#idleMs += passedMs * (1 - this.share)
    return { idleMs: this.#idleMs, activeMs: this.#activeMs, memoryShare: 0 }
  }
}

test('reports only load changes, and placement avoids a busy node', async () => {
  await using cluster = new TestCluster()
  const loop = new Loop(() => cluster.clock.now())
  const a = await cluster.start('a', { load: [counterFile] })
  const b = await cluster.start('b', { load: [counterFile], usage: loop.usage })
  await cluster.until(() => a.cluster.mayAct && b.cluster.mayAct)
  const loadOfB = (): number => a.cluster.facts.memberByName('b')?.load ?? -1
  const told: number[] = []
  const look = async (): Promise<void> => {
    await cluster.advance(loadEveryMs)
    if (told.at(-1) !== loadOfB()) told.push(loadOfB())
  }
  loop.share = 0.9
  for (let looks = 0; looks < 60; looks++) await look()
  expect(loadOfB()).toBeGreaterThan(0.9 - loadStepMin)
  expect(told.length).toBeLessThan(0.9 / loadStepMin)
  const { view } = a.cluster.facts
  // High load outweighs a difference of one root.
  for (const name of ['one', 'two']) await cluster.through(a.node.spawn(counter, { name, place: 'anywhere' }))
  expect([...a.cluster.facts.homes()].map(({ node }) => node)).toEqual(['a', 'a'])
  loop.share = 0
  for (let looks = 0; looks < 60; looks++) await look()
  expect(loadOfB()).toBeLessThan(loadStepMin)
  expect(a.cluster.facts.view).toBe(view)
})
