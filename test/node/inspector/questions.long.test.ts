// The everyday questions, answered in the inspector of a three-node cluster after a restart.
import { globSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { eventually } from '../../support/readiness.ts'
import { serveProcesses } from '../../support/serve.ts'

test.skipIf(!hasChromium)(
  'shows why an order failed, who changed a balance and which line threw',
  async () => {
    await using cluster = await serveProcesses({
      count: 3,
      env: { TROUPE_LOG: 'info', TROUPE_HISTORY_KEEP: '7d' },
      apps: [fileURLToPath(new URL('./bank-app.ts', import.meta.url))],
    })
    const { nodes } = cluster
    const first = nodes[0]!
    const actor = 'wallet/ada'
    const ask = (path: string, message: string, payload?: unknown) =>
      first.call('ask', { actor: path, message, payload, timeout: 60_000 })
    for (const amount of [5, 7]) await ask(actor, 'add', { amount })
    for (const points of [3, 4, 5]) await ask('loyalty/ada', 'add', points)
    for (const street of ['Private Road', 'Public Square']) await ask('loyalty/eve', 'move', street)
    await ask('order/1', 'start')
    await eventually(async () => (await first.call('inspector logs')).groups.length === 1)
    await Promise.all(nodes.map((node) => node.stop()))
    await Promise.all(nodes.map((node) => node.restart()))

    for (const node of nodes) {
      expect(await eventually(() => node.call('state', { actor }))).toMatchObject({ state: { balance: 12 } })
      expect(await node.call('trace', { actor, for: 50 })).toEqual([])
      await expect(node.call('move', { actor, to: '1' })).rejects.toMatchObject({ code: 'move-refused' })
      expect(await node.call('why', { actor })).toMatchObject({ status: 'passivated' })
    }
    await first.call('move', { actor, to: 'n1' })
    expect(await first.call('move', { actor, to: 'n2' })).toMatchObject({ hasMoved: true, toNode: 'n2' })

    await using ui = await openInspector(first)
    const look = async (route: string, text: string | RegExp) => {
      await ui.goto(route)
      await ui.page.getByText(text).first().waitFor()
      const folder = process.env['TEST_SCREENSHOTS']
      if (folder !== undefined) await ui.screenshot(join(folder, `${route.replaceAll(/\W/g, '-')}.png`))
      expect.soft(await ui.axe()).toEqual([])
    }
    await look('run?path=order/1', /bank-app.ts:\d+$/)
    await look('query?type=wallet', actor)
    await look(`actor?path=${actor}&tab=history`, 'balance: 5 → 12')
    await look('actor?path=loyalty/ada&tab=history', 'points: 3 → 7')
    await look(`actor?path=${actor}`, 'passivated')
    await ui.page.getByLabel('amount').fill('30')
    await ui.page.getByRole('button', { name: 'Send' }).click()
    await eventually(async () => (await first.call('state', { actor })).state.balance === 42)
    for (const node of nodes) await node.call('ask', { actor, message: 'add', payload: { amount: 1 } })
    await look(`actor?path=${actor}&tab=history`, 'balance: 44 → 45')
    for (const balance of [43, 44, 45])
      expect(await ui.page.getByRole('row', { name: `→ ${balance}` }).innerText()).toContain('admin')
    for (const key of 'abcdef') await expect(ask(`wallet/${key}`, 'convert')).rejects.toThrow('EUR')
    await look('overview', 'errors in wallet convert')
    await look('logs?level=error', 'wallet version 1')
    expect(await first.call('inspector logs')).toMatchObject({
      groups: [{ count: 6 }, { count: 1 }],
      incomplete: [],
    })
    expect(ui.errors).toEqual([])

    const filesWithPastState = () =>
      globSync(join(cluster.folder, '**')).filter(
        (path) => statSync(path).isFile() && readFileSync(path).includes('Private Road'),
      )
    await eventually(() => filesWithPastState().length > 0)
    await first.call('erase', { actor: 'loyalty/eve' })
    await Promise.all(nodes.map((node) => node.stop()))
    expect(filesWithPastState()).toEqual([])
  },
)
