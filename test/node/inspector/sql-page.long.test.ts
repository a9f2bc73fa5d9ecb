// The page for SQL, in Chromium.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'
import { app, customer } from '../features/sql/clinic.ts'

test.skipIf(!hasChromium)('lists the tables, runs a statement, and downloads its result', async () => {
  await using service = await serveInProcess({ apps: [app], threads: 0 })
  await service.node
    .entity(customer, 'c1')
    .ask('set', { name: 'Müller', points: 200n, notes: { at: new Date(0) } })
  await using ui = await openInspector(service, 'sql')
  const { page } = ui
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click()
  await page.getByText('calendar_visits').waitFor()
  const statement = page.getByLabel('Statement')
  await statement.fill('select sum(hash(range)) from range(1000000000000)')
  await click('Run')
  await click('Cancel')
  const text = "select name, points, notes, '=1' as formula from customer"
  await statement.fill(text)
  await click('Run')
  await page.getByText('Müller').waitFor()
  const saved = async (button: string) => {
    const [download] = await Promise.all([page.waitForEvent('download'), click(button)])
    return readFileSync(await download.path(), 'utf8')
  }
  const at = '1970-01-01T00:00:00.000Z'
  expect(JSON.parse(await saved('Download JSON'))).toEqual({
    name: 'Müller',
    points: 200,
    notes: { at },
    formula: '=1',
  })
  expect(await saved('Download CSV')).toBe(
    `\uFEFFname,points,notes,formula\r\nMüller,200,"{""at"":""${at}""}",'=1\r\n`,
  )
  await page.getByRole('link', { name: 'Overview' }).click()
  await statement.waitFor({ state: 'detached' })
  await page.goBack()
  expect(await statement.inputValue()).toBe(text)
})
