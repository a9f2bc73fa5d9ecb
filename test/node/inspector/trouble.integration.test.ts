// The overview leads to a hung entity, a backlog and a crash loop without scrolling.
import { expect, test } from 'vitest'
import { app, printer, twin } from './trouble-app.ts'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'

test.skipIf(!hasChromium)('the first screen names and links what is stuck', async () => {
  await using service = await serveInProcess({ apps: [app] })
  const { node } = service
  await node.entity(twin, 'pump').ask('read')
  node.entity(twin, 'pump').tell('probe')
  for (let count = 0; count < 600; count++) node.lookup(printer, 'printer').tell('print')
  await using ui = await openInspector(service)
  const { page } = ui
  await page.setViewportSize({ width: 1366, height: 768 })
  const banner = page.getByText('The app is failing').locator('..')
  const table = (name: string) => page.getByRole('table', { name })
  for (const part of [
    banner.getByRole('link', { name: 'twin/pump' }),
    banner.getByRole('link', { name: 'poller' }),
    table('Longest mailboxes').getByRole('link', { name: 'printer' }),
    table('Busiest entities and actors').getByRole('row').nth(1),
    table('Slowest operations').getByRole('row').nth(1),
  ])
    expect((await part.boundingBox())!.y).toBeLessThan(740)
  await table('Stuck work').getByText('Hung').waitFor()
  expect(await ui.axe()).toEqual([])
  await banner.getByRole('link', { name: 'twin/pump' }).click()
  await page.getByRole('heading', { name: 'twin/pump' }).waitFor()
  await table('Stuck work').getByText('Hung').waitFor()
  expect(ui.errors).toEqual([])
  for (const path of ['printer', 'twin/pump']) node.find(path)?.kill()
})
