// `npm run demo` in Chromium: find the crashing actor, read why, move it, kill its node and watch it recover.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { globSync } from 'node:fs'
import { startScriptedProvider } from '../../actors/gateway/scripted-provider.ts'
import { expect, onTestFinished, test } from 'vitest'
import { hasChromium, openInspector } from '../support/browser.ts'

const program = ['--conditions=troupe-source', 'scenarios/demo/main.ts']
const patient = { timeout: 120_000, interval: 250 }

async function runDemo(...args: string[]) {
  const demo = spawn(process.execPath, [...program, ...args], {
    env: { ...process.env, TROUPE_MODEL_KEY: 'test-key' },
  })
  onTestFinished(() => void demo.kill())
  let output = ''
  for (const stream of [demo.stdout, demo.stderr]) stream.on('data', (chunk) => (output += chunk))
  await expect.poll(() => output, patient).toContain('Ctrl-C')
  const url = /http:\S+code=[\w#/]+/.exec(output)![0]
  return { demo, url, output: () => output }
}

test.skipIf(!hasChromium)(
  'an actor recovers from the loss of the node that also serves the page',
  async () => {
    const { demo, url, output } = await runDemo('--only', 'none')
    await using ui = await openInspector({ url })
    const { page } = ui
    const open = async (name: string) => {
      const folded = page.locator('nav details:not([open])', { has: page.getByText(name, { exact: true }) })
      if ((await folded.count()) > 0) await folded.locator('summary').click()
      await page.getByRole('link', { name, exact: true }).first().click()
    }
    const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
    const charges = async () => Number(await page.locator('.json-number').first().textContent())

    await page.goto(url)
    await page.getByRole('button', { name: 'Send Swiss orders' }).click()
    await open('Overview')
    await see('3 nodes up')
    await open('payments')
    await page.getByRole('alert').getByText('no exchange rate for CHF').waitFor()
    await see(/at charge .*shop\.ts/)
    expect(await ui.axe()).toEqual([])

    await ui.goto('trace?actor=shop/asia/checkout')
    await page.getByRole('row', { name: /charge shop\/asia\/checkout payments n\d/ }).waitFor()
    expect(await ui.axe()).toEqual([])

    await ui.goto('actor?path=payments')
    await page.getByRole('button', { name: 'Move' }).click()
    await page.getByLabel('Destination').selectOption('n1')
    await page.getByRole('dialog').getByRole('button', { name: 'Move' }).click()
    await see('payments v1 on n1')
    const before = await charges()

    await ui.goto('timeline?show=moves')
    await see(/from n[23] to n1/)
    await open('Cluster')
    await expect.poll(() => page.getByText('in sync', { exact: true }).count(), patient).toBe(3)
    expect(await ui.axe()).toEqual([])
    await open('Demo tour')
    expect(await ui.axe()).toEqual([])
    await page
      .getByRole('group', { name: 'Actors on n1' })
      .getByRole('button', { name: /^payments/ })
      .waitFor()
    await page.getByRole('button', { name: 'Kill n1' }).click()
    await page
      .getByRole('group', { name: /Actors on n[23]/ })
      .getByRole('button', { name: /^payments/ })
      .waitFor()
    await open('Show failovers')
    await page.getByRole('row', { name: /node lost n1/ }).waitFor()
    // The roots that recover on one node share a row, until a search selects one.
    await page.getByLabel('Search').fill('payments')
    await page
      .getByRole('row', { name: /recovered n[23] payments/ })
      .first()
      .waitFor()
    await open('payments')
    await see(/payments v1 on n[23]/)
    const after = await charges()
    expect(after).toBeGreaterThanOrEqual(before)
    await expect.poll(charges, patient).toBeGreaterThan(after)
    await open('Overview')
    await see('3 nodes up')
    expect(ui.errors).toEqual([])

    demo.kill('SIGINT')
    expect(await once(demo, 'exit')).toEqual([0, null])
    for (const [, pid] of output().matchAll(/process (\d+)/g))
      expect(() => process.kill(Number(pid), 0)).toThrow('ESRCH')
  },
)

test.skipIf(!hasChromium)(
  'seeds every family, opens every page, and moves and kills their actors',
  async () => {
    const modelRequests = []
    await using provider = await startScriptedProvider(({ model }, { req }) => {
      modelRequests.push(`${model} ${req.headers.authorization}`)
      return 'This server is not a model.'
    })
    const { url, output } = await runDemo('--model', 'org/own:8b', '--model-url', provider.url)
    await expect
      .poll(() => output().match(/is ready|seeding failed/g) ?? [], patient)
      .toHaveLength(globSync('actors/*/demo.ts').length)
    expect(output()).not.toContain('seeding failed')
    await using ui = await openInspector({ url, token: /the token (\S+)/.exec(output())![1] })
    for (const link of await ui.page.getByRole('navigation', { name: 'Pages' }).locator('a').all()) {
      const route = (await link.getAttribute('href'))!.slice(2)
      await ui.goto(route)
      expect(ui.errors, route).toEqual([])
    }

    const { page } = ui
    await page.setViewportSize({ width: 1366, height: 800 })
    await ui.goto('tour')
    const navigation = page.getByRole('navigation', { name: 'Pages' })
    expect(await navigation.evaluate((list) => list.scrollHeight - list.clientHeight)).toBe(0)
    for (const [index, noun] of ['loop', 'voter', 'avatar'].entries()) {
      await page.getByRole('button', { name: 'Move to n2' }).nth(index).click()
      await page.getByText(`The ${noun} is on n2`).waitFor()
      await page.getByRole('button', { name: `Kill the ${noun}` }).click()
      await page.getByText(`Killed the ${noun}`).waitFor()
    }

    const { origin } = new URL(url)
    await page.request.post(`${origin}/api/v1/commands/agents/start`, {
      data: { request: 'Sum the totals by country', source: 'invoices.csv' },
      headers: { origin },
      failOnStatusCode: true,
    })
    await expect.poll(() => modelRequests[0], patient).toBe('org/own:8b Bearer test-key')
  },
)

test('names the choices for an unknown family', () => {
  const { status, stderr } = spawnSync(process.execPath, [...program, '--only', 'nothing'], {
    encoding: 'utf8',
  })
  expect(status).toBe(1)
  expect(stderr).toMatch(/"nothing" has no demo\nChoose from: .*none/)
})
