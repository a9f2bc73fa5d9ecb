// What keeps healing from adding a node or accepting a release.
import { expect, onTestFinished, test, vi } from 'vitest'
import { addUpgradeAction } from '../../../actors/healing/execute/upgrade.ts'
import { MachineCpuGauge } from '../../../actors/healing/monitor/system-gauges.ts'
import { openLocalProvider } from '../../../actors/healing/providers/local.ts'
import { AppClock } from '../../../node/platform/app-clock.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { temporaryFolder } from '../ledger/support.ts'

test('a machine without spare CPU is full', () => {
  const read = vi.spyOn(MachineCpuGauge.prototype, 'read').mockReturnValue(1)
  onTestFinished(() => read.mockRestore())
  const settings = { type: 'local', node: 'a', releases: { one: ['serve'] }, release: 'one' }
  const app = { nodeName: 'a', dataDir: temporaryFolder(), cluster: { enrolment: { folder: '.' } } }
  expect(openLocalProvider(settings, app).isFull()).toBe(true)
})

test('a release that has served no request fails its upgrade', async () => {
  const report = { moves: [], shards: [], failing: [], worse: [], slower: [], tried: [], untried: [] }
  let upgrade
  addUpgradeAction({
    app: {
      node: { apps: { specs: [] } },
      clock: new AppClock(new SystemClock()),
      config: { confirmSamples: 0, verifySamples: 0, intervalMs: 1 },
      cluster: { member: () => ({ number: 1 }), rootsOf: () => [] },
      signal: new AbortController().signal,
      call: async () => report,
    },
    trustedNodes: ['a'],
    statusOf: () => 'up',
    analysis: async () => ({ findings: [], diagnoses: [], targets: ['a'], nodes: [] }),
    findProvider: async () => ({ list: async () => [{ name: 'a', release: 'two', isRunning: true }] }),
    addAction: (action) => void (upgrade = action),
  })
  const before = { nodes: [{ name: 'a', release: 'one', roots: [] }], findings: [] }
  const outcome = await upgrade
    .run({ args: { release: 'two' }, before, signal: new AbortController().signal })
    .catch(({ message }) => ({ failure: message }))
  expect(outcome).toEqual({ failure: expect.stringContaining('untried on a') })
})
