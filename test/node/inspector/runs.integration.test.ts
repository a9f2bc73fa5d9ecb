// An operator's way through the pages of runs, schedules and queries, in Chromium.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineApp, defineCron, defineWorkflow } from 'troupe'
import { expect, onTestFinished, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'

function release(isFixed: boolean) {
  const order = defineWorkflow('order', async (flow, { country }: { country: string }) => {
    await flow.step('reserve', () => 'shelf 4')
    const ship = () => {
      if (country === 'IS' && !isFixed) throw new Error(`No carrier delivers to ${country}`)
      return `parcel-${flow.id}`
    }
    return await flow.step('ship', ship, { retry: { attemptsMax: 9, delayMs: 3_600_000 } })
  })
  const report = defineCron('report', { run() {} })
  return { order, report, apps: [defineApp({ name: 'orders', entities: [order, report] })] }
}

test.skipIf(!hasChromium)('finds a stuck order among 10,000, and retries it after a fix', async () => {
  const data = mkdtempSync(join(tmpdir(), 'troupe-runs-'))
  onTestFinished(() => rmSync(data, { recursive: true }))
  const { order, report, apps } = release(false)
  await using broken = await serveInProcess({ apps, data, threads: 0 })
  await broken.node.entity(report, 'daily').ask('schedule', { pattern: '0 6 * * *' })
  for (let from = 0; from < 10_000; from += 500) {
    const numbers = Array.from({ length: 500 }, (_, index) => from + index)
    await Promise.all(
      numbers.map((number) =>
        broken.node
          .entity(order, `o${number}`)
          .ask('start', { country: number === 4_711 ? 'IS' : 'NL' }, { timeoutMs: 120_000 }),
      ),
    )
  }
  const completed = async () =>
    (
      await broken.node.query(order, {
        where: { status: 'completed' },
        count: true,
        limit: 0,
        timeoutMs: 120_000,
      })
    ).total
  await expect.poll(completed, { timeout: 120_000 }).toBe(9_999)
  await broken.stop()

  await using fixed = await serveInProcess({ apps: release(true).apps, data, threads: 0 })
  await using ui = await openInspector(fixed, 'runs')
  const { page } = ui
  const look = async (text: string, name: string) => {
    await page.getByText(text).first().waitFor()
    expect(await ui.axe(), name).toEqual([])
    if (process.env['TEST_SCREENSHOTS'] !== undefined)
      await ui.screenshot(join(process.env['TEST_SCREENSHOTS'], `${name}.png`))
  }
  await page.getByText('10,000 workflow runs match').waitFor()
  await page.getByRole('button', { name: 'failing 1' }).click()
  await look('No carrier delivers to IS', 'runs')
  await page.getByRole('link', { name: 'order/o4711' }).click()
  await look('the next attempt, at', 'run')
  await page.getByRole('button', { name: 'Retry', exact: true }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Retry' }).click()
  await page.getByText('parcel-o4711').last().waitFor()
  await ui.goto('schedules')
  await look('report/daily', 'schedules')
  await ui.goto(`query?type=order&where=${encodeURIComponent('{"status":"completed"}')}`)
  await look('10,000 results', 'query')
  expect(ui.errors).toEqual([])
})
