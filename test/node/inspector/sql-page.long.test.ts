// The page for SQL, in Chromium.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'
import { app, customer } from '../features/sql/clinic.ts'

test.skipIf(!hasChromium)('lists the tables, runs a statement, and downloads its result', async () => {
  await using service = await serveInProcess({ apps: [app], threads: 0 })
  await service.node.entity(customer, 'c1').ask('set', { name: 'Müller' })
  await using ui = await openInspector(service, 'sql')
  const { page } = ui
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click()
  await page.getByText('calendar_visits').waitFor()
  await page.getByLabel('Statement').fill('select name from customer')
  await click('Run')
  await page.getByText('Müller').waitFor()
  const [download] = await Promise.all([page.waitForEvent('download'), click('Download')])
  expect(readFileSync(await download.path(), 'utf8')).toBe('{"name":"Müller"}\n')
})
