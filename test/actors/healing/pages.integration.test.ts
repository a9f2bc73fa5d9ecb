// The incident and health pages in a browser.
import { governance } from 'troupe/governance'
import { healing as healingOf } from 'troupe/healing'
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

test.skipIf(!hasChromium)(
  'a member finds a waiting vote on a phone, reads what it does, and votes',
  async () => {
    const config = { healing: quickHealing, governance: { voters: [{ name: 'member' }, { name: 'admin' }] } }
    await using service = await serveInProcess({ apps: ['healing'], config })
    const login = { name: 'member', password: 'a long enough password' }
    await service.call('user create', { ...login, role: ['voter'] })
    await service.node.spawn(thumbnailCache, 'thumbnails')
    await service.call('healing run', { action: 'suspend', args: { actor: 'thumbnails' } })
    await using ui = await openInspector({
      url: service.url,
      token: (await service.call('login', login)).token,
    })
    const { page } = ui
    await page.setViewportSize({ width: 390, height: 760 })
    const review = async (name: string) => {
      if (process.env['SCREENSHOTS'])
        await page.screenshot({ path: `${process.env['SCREENSHOTS']}/${name}.png` })
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(390)
      expect([...(await ui.axe()), ...ui.errors]).toEqual([])
    }
    const vote = page.getByRole('link', { name: /^Vote: Suspend/ })
    await vote.waitFor()
    await page.locator('.card', { hasText: 'Open incidents' }).getByRole('link').first().waitFor()
    await review('member')
    await vote.click()
    await page.getByRole('link', { name: 'Open incident 1' }).waitFor()
    await page.getByText('Yes stops thumbnails from handling messages').waitFor()
    await review('ballot')
    await page.getByLabel('Choice').press('y')
    await page.getByLabel('Reason').pressSequentially('agreed\n')
    await page.getByText('You voted yes').waitFor()
    await ui.goto('')
    await page.getByText('Nothing at the moment').waitFor()

    await page.getByRole('button', { name: 'New proposal' }).click()
    await page.keyboard.type('Buy an antenna')
    // The browser declines each question whether to discard the text.
    for (let count = 0; count < 3; count++) await page.keyboard.press('Escape')
    await page.getByLabel('Duration').click()
    await page.keyboard.type('48\n')
    await page.getByRole('heading', { name: 'Buy an antenna' }).waitFor()
    const [{ createdMs, deadlineMs }] = await service.call('proposal ls', { kind: 'decision' })
    expect(deadlineMs - createdMs).toBe(48 * 3_600_000)
  },
)

test('a memory profile leaves out the profiler', async () => {
  await using service = await serveInProcess()
  const kept: number[][] = []
  using _ = setInterval(function leak() {
    kept.push(Array.from({ length: 20_000 }, () => 0))
  }, 20)
  const { functions } = await service.node.admin.profile('heap')
  expect(functions).not.toEqual([])
  expect(functions.filter(({ location }) => location.startsWith('node:inspector'))).toEqual([])
})

test.skipIf(!hasChromium)('the proposal of a repair says that the repair has failed', async () => {
  await using service = await serveInProcess({ apps: ['healing'], config: { healing: quickHealing } })
  const loop = healingOf(service.node)
  loop.addAction({ name: 'vent', risk: 'high', run: () => Promise.reject(new Error('jammed')) })
  loop.addSensor({ name: 'pressure', read: () => 20, above: 10, actions: [{ action: 'vent' }] })
  const voting = { status: 'voting', waitingFor: expect.stringContaining('open') }
  const [{ id }] = (await incidentWith(service.call, 1, voting)).attempts
  await governance(service.node).vote(id, { voter: 'admin', choice: 'yes' })
  await incidentWith(service.call, 1, { attempts: [{ outcome: 'failed' }] })
  await using ui = await openInspector(service, `proposals?id=${id}`)
  await ui.page.getByText('The proposal was accepted, but the repair has failed.').waitFor()
  if (process.env['SCREENSHOTS']) await ui.screenshot(`${process.env['SCREENSHOTS']}/failed-repair.png`)
})
