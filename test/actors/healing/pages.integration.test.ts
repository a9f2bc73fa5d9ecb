// The incident and health pages in a browser.
import { expect, test } from 'vitest'
import { thumbnailCache } from '../../../actors/healing/demo.ts'
import { quickHealing } from '../../../scenarios/stories/self-heal/incidents.ts'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'
import { incidentWith } from './support.ts'

test.skipIf(!hasChromium)('shows a leak from its anomaly to its ledger entry', async () => {
  const healing = { ...quickHealing, mode: 'observe', leakBytes: 4e6 }
  await using service = await serveInProcess({ apps: ['healing'], config: { healing } })
  const cache = await service.node.spawn(thumbnailCache, 'thumbnails')
  await using ui = await openInspector(service, 'incidents?tab=runbooks')
  const { page } = ui
  cache.tell('stopEvicting')
  await page.getByLabel('Name', { exact: true }).fill('leaks')
  await page.getByLabel('Text').fill('# Memory leak\nRestart <b>it</b>.')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('cell', { name: 'Memory leak' }).waitFor()
  await page.getByRole('button', { name: 'Repair' }).click()
  await incidentWith(service.call, 1, { status: 'resolved' })

  await ui.goto('incidents')
  await page.getByRole('link', { name: /grew steadily/ }).click()
  await page.getByText('Restart <b>it</b>.').waitFor()
  await page
    .getByRole('row', { name: /verified/ })
    .getByRole('link', { name: /Entry \d+/ })
    .waitFor()
  await page.locator('canvas').first().waitFor()
  expect(await ui.axe()).toEqual([])

  await ui.goto('incidents?tab=actions')
  await page.getByLabel('Low-risk actions per hour').fill('7')
  await page.getByRole('button', { name: 'Propose' }).click()
  await page.getByRole('link', { name: 'Open the proposal' }).waitFor()
  await ui.goto('health')
  await page.locator('canvas').first().waitFor()
  expect(await ui.axe()).toEqual([])
  expect(ui.errors).toEqual([])
})
