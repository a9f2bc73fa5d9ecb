import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startService } from 'troupe'
import { temporaryFolder } from '../../actors/ledger/support.ts'

test('the inspector shows its logs to viewers, and saves them', async () => {
  const data = temporaryFolder()
  {
    const log = { level: 'warn', sink() {} }
    await using service = await startService({
      data,
      log,
      threads: 0,
      http: { listen: '0' },
    })
    const { apps, runtime } = service.node
    runtime.host.events.emit('log', { path: 'shop' }, { level: 'warn', message: 'A secret' })
    const read = (role) =>
      apps.call('inspector logs', {}, { caller: { id: 'ada', kind: 'user', roles: [role] } })
    await expect.poll(async () => JSON.stringify(await read('admin'))).toContain('A secret')
    expect(JSON.stringify(await read('view'))).toContain('A secret')
  }
  expect(existsSync(join(data, 'apps/inspector/logs.json'))).toBe(true)
})
