// The inspector in Chromium against one node: roles, keyboard use, untrusted text, size and reconnection.
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { app, notes, relay } from './fixture-app.ts'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'

describe.skipIf(!hasChromium)('the inspector', () => {
  let service, ui, page
  const see = (text) => page.getByText(text).first().waitFor()
  const click = (name, within = page) => within.getByRole('button', { name, exact: true }).first().click()

  beforeAll(async () => {
    service = await serveInProcess({ apps: [app] })
    await service.node.spawn(relay, 'parent')
    ui = await openInspector(service)
    page = ui.page
  })
  afterEach(() => expect(ui.errors.splice(0)).toEqual([]))
  afterAll(async () => {
    await ui?.[Symbol.asyncDispose]()
    await service?.stop()
  })

  test('transfers at most 200 KB for the first page', async () => {
    await page.getByRole('img', { name: 'Memory by node' }).waitFor()
    const bytes = await page.evaluate(
      'performance.getEntries().reduce((sum, entry) => sum + (entry.encodedBodySize ?? 0), 0)',
    )
    expect(bytes).toBeGreaterThan(50_000)
    expect(bytes).toBeLessThanOrEqual(200_000)
  })

  test('shows markup in keys, payloads and faults as text', async () => {
    const markup = '<img src=x id=injected>josé'
    const entity = service.node.entity(notes, markup)
    await entity.ask('add', markup)
    await entity.ask('add', { [markup]: 'x'.repeat(4_096) })
    await expect(entity.ask('crash', markup)).rejects.toThrow('injected')
    await entity.ask('add', 'last')
    await service.node.admin.suspend(entity)
    entity.tell('add', markup)
    const path = encodeURIComponent(entity.path)
    for (const route of [
      'overview',
      'actors?search=JOSÉ',
      `actor?path=${path}&tab=mailbox`,
      'timeline',
      'dead-letters',
      'journal',
      `journal?actor=${path}&at=2`,
    ]) {
      await ui.goto(route)
      await see(markup)
      expect(await page.locator('#injected').count(), route).toBe(0)
      expect(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), route).toBe(true)
      expect(await ui.axe(), route).toEqual([])
    }
    await see('texts: [2 items]')
    await page.getByRole('slider').press('ArrowLeft')
    await see('texts: [1 item]')
  })

  test('shows who holds the lock of an entity', async () => {
    const type = defineEntity('seat', { state: () => ({}), on: { read() {} } })
    service.node.entities(type)
    const seat = service.node.entity(type, 'a1')
    await seat.ask('read')
    await ui.goto('actor?path=seat/a1')
    const shown = see(/with transaction \w+ of ada on/)
    await expect(
      service.node.transact([seat], () => shown, { metadata: { caller: 'ada' } }),
    ).resolves.toBeUndefined()
  })

  test('sends a message and replays a dead letter', async () => {
    await service.node.spawn(notes, 'diary', 'ada')
    await ui.goto('actor?path=diary')
    await page.getByLabel('Payload').fill('{broken')
    await click('Send')
    await page.getByRole('alert').getByText('This is not JSON').waitFor()
    await page.getByLabel('Payload').fill('12345678901234567890')
    await click('Send')
    await page.getByRole('alert').getByText('Cannot use this value').waitFor()
    await page.getByLabel('Payload').fill("'hello'")
    await click('Send')
    await see('0: "hello"')

    await service.node.admin.stop('diary')
    service.node.lookup(notes, 'diary').tell('add', 'late')
    await service.node.spawn(notes, 'diary', 'ada')
    await ui.goto('dead-letters?path=diary')
    await click('Replay')
    await click('Replay', page.getByRole('dialog'))
    await see('No dead letters')
    await ui.goto('actor?path=diary')
    await see('"late"')
  })

  test('shows the error rate of a definition, groups its failures, and fits a phone', async () => {
    const flaky = await service.node.spawn(relay, 'flaky')
    for (const route of [[], ['fail'], [], ['fail']]) await flaky.ask('pass', route).catch(() => undefined)
    await ui.goto('latency?definition=relay')
    await page.getByRole('row', { name: /^relay .* 50% 2 4 / }).waitFor()
    expect(await ui.axe()).toEqual([])
    await ui.goto('timeline?search=told to fail')
    await click('2 times')
    expect(await page.getByRole('row').count()).toBe(4)
    await page.setViewportSize({ width: 390, height: 844 })
    await ui.goto('actors')
    await see('flaky')
    const fits = (selector) =>
      `(({ scrollWidth, clientWidth }) => scrollWidth <= clientWidth)(document.querySelector('${selector}'))`
    expect([await page.evaluate(fits('html')), await page.evaluate(fits('.tree'))]).toEqual([true, true])
    await page.setViewportSize({ width: 1_360, height: 860 })
    await ui.goto('overview')
  })

  test('navigates a long tree and restarts an actor with the keyboard', async () => {
    await (await service.node.spawn(relay, 'wide')).ask('grow', 5_000)
    await page.keyboard.type('ga')
    const tree = page.getByRole('treegrid')
    await click('Children of wide')
    await tree.getByText('leaf0').waitFor({ state: 'detached' })
    expect(page.url()).toContain('collapsed=wide')
    await tree.press('ArrowRight')
    await see('leaf0')
    expect(await ui.axe()).toEqual([])
    await tree.press('End')
    await see('leaf4999')
    expect(await page.getByRole('row').count()).toBeLessThan(60)
    await page.keyboard.press('Enter')
    await page.getByRole('button', { name: 'Restart' }).press('Enter')
    await page.keyboard.press('Tab')
    await page.keyboard.press('Enter')
    await see('Restarted wide/leaf4999')
    expect(await service.node.admin.actor('wide/leaf4999')).toMatchObject({ restarts: 1 })
  })

  test('completes and runs console commands', async () => {
    await ui.goto('console')
    await see('local>')
    await page.keyboard.type('ask par\tpass []\n')
    await see('done')
    expect(await ui.axe()).toEqual([])
  })

  test('reports a lost connection and resumes with the same filter', async () => {
    await ui.goto('actors?search=parent')
    await service.stop()
    await see('Disconnected.')
    service = await serveInProcess({ apps: [app], http: { listen: new URL(service.url).host } })
    await see('No actors found')
    await service.node.spawn(relay, 'parent')
    await page.getByRole('link', { name: 'parent' }).waitFor()
  })

  test('offers pages and actions by role', async () => {
    await service.call('user create', { name: 'viewer', password: 'a long enough password', role: ['view'] })
    await ui.goto('actor?path=parent')
    await click('Sign out')
    await see('Sign in to Troupe')
    const links = page.getByRole('navigation').getByRole('link')
    expect(await links.allTextContents()).toEqual(['Sign in', 'Widgets'])
    expect((await fetch(`${service.url}/inspector/pages/private.js`)).status).toBe(401)
    expect((await fetch(`${service.url}/inspector/missing.js`)).status).toBe(404)
    await page.getByLabel('User name').fill('viewer')
    await page.getByLabel('Password').fill('wrong')
    await click('Sign in')
    await page.locator('form').getByRole('alert').waitFor()
    expect(await ui.axe()).toEqual([])
    await page.getByLabel('Password').fill('a long enough password')
    await click('Sign in')
    expect(await page.getByRole('button', { name: 'Restart' }).isDisabled()).toBe(true)
    await ui.goto('private')
    await see('Page not available')
  })

  test("loads an app's page with an editor and graphs, and contains its failure", async () => {
    await ui.goto('widgets')
    expect(await ui.axe()).toEqual([])
    await click('clean')
    await page.getByLabel('Source').press('End')
    await page.keyboard.type(' + 12')
    await page.locator('pre').getByText('clean + 12').waitFor()
    await click('Break')
    await see('This page failed')
    expect(ui.errors.splice(0).join()).toContain('a bug in the page')
    await ui.goto('cluster')
    await see('Running without a cluster')
  })
})
