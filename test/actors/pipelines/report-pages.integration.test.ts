// A week of daily files with bad days, on the pages of its owner and of a reader, in Chromium.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'
import { startModel } from '../agents/analyst.ts'
import { eventually } from './fixtures.ts'
import { tokenOf } from './mailed-report.ts'

const sql = `SELECT date_trunc('day', paid) AS day, sum(amount) AS total, count(*) AS orders FROM sales GROUP BY 1 ORDER BY 1`
const definition = JSON.stringify({
  name: 'sales',
  timeZone: 'Europe/Moscow',
  tasks: {
    sales: { read: { path: 's_*.csv', series: true } },
    totals: { inputs: ['sales'], sql },
    load: { inputs: ['totals'], write: { path: 'out.csv' } },
  },
})
// In Moscow, these orders are from just after midnight of their day.
const fileOf = (day, amount = 100 * day) =>
  `paid,amount\n2026-03-1${day - 1}T21:30:00Z,${amount}.25\n2026-03-1${day - 1}T22:00:00Z,0.25\n`
const shoot = (ui, name) =>
  process.env['SCREENSHOTS'] && ui.screenshot(join(process.env['SCREENSHOTS'], `${name}.png`))

test.skipIf(!hasChromium)('a reader sees right figures, or that they are old', async () => {
  await using service = await serveInProcess({ apps: ['pipelines'] })
  await service.call('pipeline upload', { file: { name: 's_1.csv', text: fileOf(1) } })
  await service.call('pipeline save', { definition })
  await using owner = await openInspector(
    { url: service.url, token: await tokenOf(service, 'pipeline-owner') },
    'pipelines?name=sales',
  )
  await using reader = await openInspector(
    { url: service.url, token: await tokenOf(service, 'pipeline-result-reader') },
    'pipeline-reports',
  )
  const { page } = owner
  const click = (name) => page.getByRole('button', { name, exact: true }).click()
  async function ends(status, lastRun) {
    await expect
      .poll(() => service.call('pipeline show', { name: 'sales' }), eventually)
      .toMatchObject({ lastRun, status })
  }
  let run = 0
  async function add(day, text, status = 'succeeded') {
    await page
      .getByLabel('Add a file')
      .setInputFiles({ name: `s_${day}.csv`, mimeType: 'text/csv', buffer: Buffer.from(text) })
    await click('Upload and run')
    await ends(status, ++run)
  }
  async function expectTotals(totals, isOld = false) {
    await reader.page.reload()
    await reader.page.getByRole('table').waitFor()
    expect(await reader.page.locator('tbody td:nth-child(2)').allInnerTexts()).toEqual(
      totals.map((total) => `${total}.50`),
    )
    expect(await reader.page.getByText('The last update failed').count()).toBe(Number(isOld))
  }

  await add(2, fileOf(2))
  await add(2, '{"error":"quota exceeded"}', 'failed')
  await expectTotals([100, 200], true)
  await page.getByText('choose "Accept this run"').waitFor()
  await page.getByRole('button', { name: 'Restore this version' }).waitFor()
  await shoot(owner, 'bad-day')
  expect(await owner.axe()).toEqual([])
  await click('Restore this version')
  await page.getByText('Restored.').waitFor()
  await add(3, fileOf(3))
  await add(4, 'paid,amount\n', 'failed')
  await expectTotals([100, 200, 300], true)
  await click('Accept this run')
  await page.getByRole('dialog').getByRole('button', { name: 'Accept this run' }).click()
  await ends('succeeded', run)
  await expectTotals([100, 200, 300])
  await add(1, fileOf(1, 150))
  await add(5, fileOf(5))
  const [download] = await Promise.all([
    reader.page.waitForEvent('download'),
    reader.page.getByText('as CSV').click(),
  ])
  expect(readFileSync(await download.path(), 'utf8')).toContain('500.50')

  const session = await reader.page.context().newCDPSession(reader.page)
  for (const timezoneId of ['America/Los_Angeles', 'Europe/Berlin', 'Europe/Moscow']) {
    await session.send('Emulation.setTimezoneOverride', { timezoneId })
    await reader.page.addInitScript(`{
      const { fillText } = CanvasRenderingContext2D.prototype
      window.labels = {}
      CanvasRenderingContext2D.prototype.fillText = function (text, x, ...rest) {
        labels[text] ??= x
        fillText.call(this, text, x, ...rest)
      }
    }`)
    await expectTotals([150, 200, 300, 500])
    await reader.page.getByText('total on 3/15/26: 500.50').waitFor()
    await reader.page.getByText('orders on 3/15/26: 2').waitFor()
    const chart = await reader.page.getByRole('img', { name: 'total by day' }).boundingBox()
    await expect.poll(() => reader.page.evaluate(`labels['3/13/26']`)).toBeDefined()
    await reader.page.mouse.move(
      chart.x + Number(await reader.page.evaluate(`labels['3/13/26']`)),
      chart.y + 50,
    )
    await reader.page.getByText('total on 3/13/26: 300.50').waitFor()
    await reader.page.mouse.move(0, 0)
  }
  await shoot(reader, 'reader')
  expect(await reader.axe()).toEqual([])

  await page.getByRole('tab', { name: 'Triggers' }).click()
  await page.getByLabel('When to run').fill('0 7 30 2 *')
  await click('Set schedule')
  await page.getByText('never occurs').waitFor()
  await shoot(owner, 'triggers')
  await page.getByRole('link', { name: "The readers' page" }).click()
  await page.getByRole('cell', { name: '500.50' }).waitFor()
  await page.getByRole('img', { name: 'total by day' }).waitFor()
  expect([...owner.errors, ...reader.errors]).toEqual([])
})

test.skipIf(!hasChromium)('a failing model is shown, and a taken name is refused', async () => {
  await using model = await startModel(() => 'Internal error', 500)
  await using service = await serveInProcess({ apps: ['agents'], config: model.config })
  await service.call('pipeline upload', { file: { name: 's_1.csv', text: fileOf(1) } })
  const { id } = await service.call('agents start', { request: 'Totals by day', source: 's_1.csv' })
  await using ui = await openInspector(service, `agents?id=${id}`)
  const { page } = ui
  await page.getByText('The model does not answer').waitFor({ timeout: 20_000 })
  await shoot(ui, 'model')

  await ui.goto('connectors')
  await page
    .getByLabel('File', { exact: true })
    .setInputFiles({ name: 's_1.csv', mimeType: 'text/csv', buffer: Buffer.from('x') })
  await page.getByRole('button', { name: 'Upload', exact: true }).click()
  await page.getByText('There is already a file').waitFor()

  await service.call('secret set', { name: 'key', value: 'old' })
  await ui.goto('users?tab=secrets')
  await page.getByLabel('Name', { exact: true }).fill('key')
  await page.getByLabel('Value').fill('new')
  await page.getByRole('button', { name: 'Store secret' }).click()
  await page.getByText('already exists').waitFor()
  await shoot(ui, 'secret')
  await page.getByLabel('Replace the secret').check()
  page.once('dialog', (dialog) => void dialog.accept())
  await page.getByRole('button', { name: 'Store secret' }).click()
  await page.getByText('Secret stored').waitFor()
})

test.skipIf(!hasChromium)(
  'totals of 150 million are readable, and an error row stops the run for a decision',
  async () => {
    await using service = await serveInProcess({ apps: ['pipelines'] })
    const days = Array.from({ length: 40 }, (_, day) =>
      new Date(Date.UTC(2026, 0, day + 1)).toISOString().slice(0, 10),
    )
    const rows = days.map((day, index) => `north;${day};${110_000_000 + index * 1_000_000}`)
    const upload = (name, lines) =>
      service.call('pipeline upload', { file: { name, text: ['shop;paid;amount', ...lines, ''].join('\n') } })
    await upload('s_1.csv', rows)
    await service.call('pipeline save', { definition })
    await service.call('pipeline run', { name: 'sales', wait: true })
    await using ui = await openInspector(service, 'pipeline-reports')
    const { page } = ui
    await page.addInitScript(`{
    const { fillText } = CanvasRenderingContext2D.prototype
    window.leftEdges = {}
    CanvasRenderingContext2D.prototype.fillText = function (text, x, ...rest) {
      if (this.textAlign === 'right') leftEdges[text] = x - this.measureText(text).width
      fillText.call(this, text, x, ...rest)
    }
  }`)
    await page.reload()
    await page.getByRole('img', { name: 'total by day' }).waitFor()
    await shoot(ui, 'millions')
    await expect.poll(() => page.evaluate('Object.keys(leftEdges).join(" ")')).toMatch(/1\d0,000,000/)
    expect(await page.evaluate('Math.min(...Object.values(leftEdges))')).toBeGreaterThanOrEqual(0)
    expect(await page.locator('tbody tr').first().innerText()).toContain('149000000')

    await upload('s_2.csv', ['north;2026-02-10;7', 'Ошибка: превышено время ожидания;;'])
    await service.call('pipeline run', { name: 'sales', wait: true })
    await ui.goto('pipelines?name=sales')
    await page.getByText('s_2.csv, line 3').first().waitFor()
    await page.getByRole('button', { name: 'Accept this run' }).waitFor()
    await shoot(ui, 'decision')
    expect([...(await ui.axe()), ...ui.errors]).toEqual([])
  },
)
