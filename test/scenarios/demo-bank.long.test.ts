// The demo's bank fails visibly while it is broken, and completes every transfer once it is mended.
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { eventually } from '../support/readiness.ts'
import { serveInProcess } from '../support/serve.ts'

test('breaks and mends the bank', async () => {
  const apps = [fileURLToPath(new URL('../../scenarios/demo/app-entry.ts', import.meta.url))]
  await using service = await serveInProcess({ apps, threads: 1, log: { sink() {} } })
  const runs = async (status: string) =>
    (await service.call('query', { type: 'transfer', where: { status } })).rows.length
  await eventually(async () => (await runs('completed')) > 0)
  await service.call('demo break')
  await eventually(
    async () => JSON.stringify((await service.call('inspector health')).failing).includes('wallet credit'),
    45_000,
  )
  expect((await service.call('inspector logs')).groups).toMatchObject([
    { line: expect.stringMatching(/^bank.ts:/), last: { caller: expect.any(String) } },
  ])
  await eventually(async () => (await service.call('stuck ls')).total > 0, 45_000)
  await service.call('demo mend')
  await eventually(async () => (await service.call('stuck ls')).total + (await runs('paused')) === 0, 45_000)
  expect(await runs('failed')).toBe(0)
})
