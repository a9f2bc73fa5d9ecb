// A generated report over a week of daily files, in Chromium.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../../support/browser.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { eventually } from '../../pipelines/fixtures.ts'
import { startModel } from '../analyst.ts'
import { draft, Expenses, linesOf, nameOf, renaming, request, splitByCard, timeZone } from './daily-files.ts'

test.skipIf(!hasChromium)('a week needs only the pages, and no setting', { timeout: 600_000 }, async () => {
  await using model = await startModel()
  await using service = await serveInProcess({ apps: ['agents'], config: model.config })
  await using ui = await openInspector(service, 'pipelines')
  const { page } = ui
  await (
    await page.context().newCDPSession(page)
  ).send('Emulation.setTimezoneOverride', { timezoneId: timeZone })
  const expenses = new Expenses(7)
  const click = (name, role = 'button') => page.getByRole(role, { name, exact: true }).click()
  const choose = (label, name, text) =>
    page.getByLabel(label).setInputFiles({ name, mimeType: 'text/csv', buffer: Buffer.from(text) })
  const saved = () => service.call('pipeline show', { name: 'report' })
  let lastRun = 0
  async function runs(button, status = 'succeeded') {
    await click(button)
    await expect.poll(saved, eventually).toMatchObject({ lastRun: ++lastRun, status })
  }
  async function add(name, text, status) {
    await choose('Add a file', name, text)
    await runs('Upload and run', status)
  }
  async function approve(button, answer) {
    model.answers(answer)
    await click(button)
    await page.getByText('Effect on the current data').waitFor()
    await click('Approve')
    expect(JSON.stringify(model.seen)).not.toMatch(/Виза|Мир/)
    await click('Open report to run it', 'link')
    await runs('Run now')
  }
  async function expectReport(expected) {
    const link = page.locator(`a[href*="run=${(await saved()).lastSuccess}&"]`, {
      hasText: 'the whole target as CSV',
    })
    const [file] = await Promise.all([page.waitForEvent('download'), link.click()])
    expect(linesOf(readFileSync(await file.path(), 'utf8'))).toEqual(expected)
  }

  await click('New pipeline')
  await page.getByLabel('What should it produce?').fill(request)
  await choose('Or upload a file', nameOf(1), `${expenses.write(1)}Итого;;;1,00\n`)
  await click('Skip the final total or note')
  await page.getByLabel('Pattern of the file names').fill('расходы_*.csv')
  await page.getByLabel('Карта').check()
  expect(await ui.axe()).toEqual([])
  await approve('Generate', draft)
  await page.getByRole('heading', { name: 'Мои расходы' }).waitFor()
  expect(Object.values((await saved()).pipeline.tasks)[0].read).toMatchObject({
    path: 'расходы_*.csv',
    fileColumn: '_file',
  })
  for (const day of [2, 4, 3, 2, 5]) {
    await add(nameOf(day), expenses.write(day))
    await expectReport(expenses.report())
  }
  await add('расходы_2026-03-05 (1).csv', expenses.text(5))
  await page.getByText('is counted once').first().waitFor()
  const before = expenses.report()
  await add(nameOf(6), expenses.write(6, 'Стоимость'), 'failed')
  await page.getByText('The latest run has failed').waitFor()
  await expectReport(before)
  expect(await ui.axe()).toEqual([])
  await approve('Suggest a repair', renaming)
  await add(nameOf(7), expenses.write(7))
  await page.getByLabel('What should change?').fill('Разбей по картам')
  await approve('Revise', splitByCard((await saved()).pipeline))
  await expectReport(expenses.report(true))
  expect(ui.errors).toEqual([])
})
