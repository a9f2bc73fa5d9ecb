// An app's next release opens, or checks, the data of the one before.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { defineEntity, startNode, startService } from 'troupe'
import { app, order } from './shop-app.ts'
import { newFolder } from './support.ts'
import type { Run } from './support.ts'

export async function nextRelease({ observe }: Run) {
  const journal = newFolder()
  async function redeem(entries: object, code: string) {
    const coupons = defineEntity('coupons', {
      state: () => Object.assign(Object.create(null), entries),
      on: { redeem: ({ state }, name) => (delete state[name], Object.keys(state).join()) },
    })
    await using node = await startNode({ journal, threads: 0, log: false })
    return await node.entity(coupons, 'a').ask('redeem', code)
  }
  await redeem({ welcome: 1, shipping: 1 }, 'welcome')
  observe(
    'a dictionary whose factory has a new entry',
    await redeem({ welcome: 1, shipping: 1, spring: 1 }, ''),
  )

  const data = newFolder()
  {
    await using service = await startService({
      apps: [app],
      data,
      threads: 0,
      http: { listen: '127.0.0.1:0' },
    })
    await service.node.entity(order, 'a').ask('place')
  }
  const [troupe, file] = ['../../../troupe.ts', 'shop-app.ts'].map((path) => join(import.meta.dirname, path))
  const env = { ...process.env, SHOP_RELEASE: '2' }
  const { status } = spawnSync(process.execPath, [troupe, 'check', '--app', file, '--data', data], { env })
  observe('the exit code of a check of a pinned app', status)
}
