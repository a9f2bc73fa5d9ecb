// APIs that change or run out of quota during a run, and files that overlap.
import { expect, test } from 'vitest'
import { busyPipeline, limitedPipeline } from './busy-apis.ts'
import { project } from '../fixtures.ts'

test('edits during each reading hold the cursor', async () => {
  await using pipeline = await busyPipeline(project().folder)
  const [, whole] = await pipeline.run()
  await pipeline.run()
  expect(await pipeline.run()).toEqual(['succeeded', whole])
})

test('a run whose quota returns after its timeout succeeds', async () => {
  await using pipeline = await limitedPipeline(project().folder)
  await pipeline.run()
  pipeline.spend()
  expect(await pipeline.run()).toBe('succeeded')
})

test('files that are known to overlap give no further alert', async () => {
  const common = Array.from({ length: 40 }, (_, row) => `item${row},1\n`).join('')
  const { run } = project({
    's_10.csv': `item,n\n${common}last,10\n`,
    's_11.csv': `item,n\n${common}last,11\n`,
  })
  const tasks = {
    a: { read: { path: 's_*.csv', series: true } },
    load: { inputs: ['a'], write: { path: 'out.sqlite', table: 't', mode: 'replace' } },
  }
  expect((await run({ tasks })).anomalies).toHaveLength(1)
  expect((await run({ tasks })).anomalies).toHaveLength(0)
})
