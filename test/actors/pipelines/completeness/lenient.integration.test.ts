// A pipeline that was made before '0.7' is not strict, so the compatibility decides how it treats odd APIs and files.
import { expect, onTestFinished, test, vi } from 'vitest'
import { busyPipeline, limitedPipeline } from '../../../differential/programs/busy-apis.ts'
import { project } from '../fixtures.ts'

function choose(compatibility: string): void {
  vi.stubEnv('TROUPE_COMPATIBILITY', compatibility)
  onTestFinished(() => void vi.unstubAllEnvs())
}

test.for([
  ['0.6', false],
  ['0.7', true],
] as const)('with %s, edits during each reading hold the cursor: %s', async ([compatibility, holds]) => {
  await using pipeline = await busyPipeline(project().folder)
  choose('0.6')
  const [, whole] = await pipeline.run()
  choose(compatibility)
  await pipeline.run()
  expect(await pipeline.run()).toEqual(['succeeded', holds ? whole : 1])
})

test.for([
  ['0.6', 'failed'],
  ['0.7', 'succeeded'],
] as const)(
  'with %s, a run whose quota returns after its timeout has %s',
  async ([compatibility, status]) => {
    await using pipeline = await limitedPipeline(project().folder)
    choose('0.6')
    await pipeline.run()
    choose(compatibility)
    pipeline.spend()
    expect(await pipeline.run()).toBe(status)
  },
)

test.for([
  ['0.6', 1],
  ['0.7', 0],
] as const)(
  'with %s, files that are known to overlap give %i further alerts',
  async ([compatibility, alerts]) => {
    const common = Array.from({ length: 40 }, (_, row) => `item${row},1\n`).join('')
    const { run } = project({
      's_10.csv': `item,n\n${common}last,10\n`,
      's_11.csv': `item,n\n${common}last,11\n`,
    })
    const tasks = {
      a: { read: { path: 's_*.csv', series: true } },
      load: { inputs: ['a'], write: { path: 'out.sqlite', table: 't', mode: 'replace' } },
    }
    choose('0.6')
    expect((await run({ tasks })).anomalies).toHaveLength(1)
    choose(compatibility)
    expect((await run({ tasks })).anomalies).toHaveLength(alerts)
  },
)
