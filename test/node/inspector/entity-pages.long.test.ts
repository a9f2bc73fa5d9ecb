// The history, actions and searches of entities and runs, in Chromium.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'
import { app, order, wallet } from './bank-app.ts'

test.skipIf(!hasChromium)('finds an old change and a run, and says what a page leaves out', async () => {
  await using service = await serveInProcess({ apps: [app], threads: 0 })
  const add = (amount: number) => service.node.entity(wallet, 'ada').ask('add', { amount })
  for (const amount of [1_000, -640, ...Array.from({ length: 23 }, () => 1)]) await add(amount)
  await service.call('ask', { actor: `${order.name}/A1044`, message: 'start' })
  await using ui = await openInspector(service, 'actor?path=wallet/ada&tab=history')
  const { page } = ui
  const see = (text: string) => page.getByText(text).first().waitFor()
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click()

  await see('in memory')
  await see('Showing records 6 to 25')
  await click('Older')
  await see('balance: 1000 → 360 (-640)')
  await add(1)
  await see('Record 5 of 26')
  await see('Showing records 1 to 5')
  const folder = process.env['TEST_SCREENSHOTS']
  if (folder !== undefined) await ui.screenshot(join(folder, 'older-history.png'))
  await click('Newer')
  await see('Showing records 6 to 25')

  await ui.goto('actor?path=wallet/ada')
  await page.getByLabel('amount').fill('1')
  await click('Send')
  await see('Replied in')
  await page.getByLabel(/^Message/).selectOption('plan')
  await page.getByText('Replied in').waitFor({ state: 'detached' })
  await click('Move')
  await see('no other node or thread to move to')

  await ui.goto('runs?key=A10')
  await see('1 workflow run matches')
  await page.getByRole('link', { name: 'order/A1044' }).click()
  await click('Delete')
  await see('deletes the input, steps and result of this run')
  await expect(service.call('info', { actor: 'order/A10' })).rejects.toMatchObject({ code: 'actor-unknown' })

  await ui.goto('logs?caller=nobody')
  await see('No error matches the filters')
  await ui.goto('latency?definition=loyalty')
  await see('No operation of loyalty has failed')
  await ui.goto('actors?search=nobody')
  await see('Look for stored ones under Entities')
  expect(ui.errors).toEqual([])
})
