// Which forecast a series gets, what survives a restart, and what a forecast overload proposes.
import { join } from 'node:path'
import { Forecaster } from 'troupe/healing'
import { expect, test } from 'vitest'
import { clusterFindings } from '../../../actors/healing/analyze/cluster-rules.ts'
import { loadWeights } from '../../../actors/healing/analyze/stored-weights.ts'
import { eventually, scratch, startHealing } from './support.ts'

const daily = (index) => (index % 288) ** 3 % 101

test("a series that repeats each day gets yesterday's values", () => {
  const forecaster = new Forecaster()
  for (let index = 0; index < 600; index++) forecaster.observe('load', daily(index), index * 300_000)
  expect(forecaster.latest('load')).toEqual(Array.from({ length: 8 }, (_, step) => daily(600 + step)))
})

test('an adapter survives a restart, although its series appears later', async () => {
  await using folder = await scratch()
  const start = () => startHealing({}, folder.path, join(folder.path, 'journal'))
  let learned
  {
    await using loop = await start()
    for (let index = 0; index < 300; index++) loop.healing.forecaster.observe('wave', Math.sin(index / 3))
    await eventually(async () => {
      learned = (await loadWeights(loop.healing.store)).get('A wave')
      expect(learned?.some((weight) => weight !== 0)).toBe(true)
    })
  }
  await using loop = await start()
  await eventually(() => expect(loop.healing.latest).toBeDefined())
  loop.healing.forecaster.observe('wave', 0)
  expect(loop.healing.forecaster.export().get('A wave')).toEqual(learned)
})

test.each([
  [false, [{ action: 'add-node' }]],
  [true, []],
])('with isProviderFull %s, an overload proposes %j', (isProviderFull, remedies) => {
  const nodes = [{ node: 'a', load: 0.5, loadForecast: 1, pools: [], busyRoots: [] }]
  const reading = { nodes, lost: [], managed: [], memberCount: 1, isProviderFull }
  expect(clusterFindings(reading, { loadPercent: 85, nodesMax: 3 })).toMatchObject([{ remedies }])
})
