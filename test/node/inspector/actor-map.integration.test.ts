// The map in Chromium: an operator kills an actor by keyboard, and an idle page reads nothing that is audited.
import { defineActor, defineApp, defineEntity } from 'troupe'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'

const clerk = defineActor('clerk', { on: {} })
const cart = defineEntity('cart', { state: () => ({}), on: { touch() {} } })

test.skipIf(!hasChromium)('shows actors, entities and a restart', async () => {
  await using service = await serveInProcess({
    apps: [defineApp({ name: 'shop', actors: [clerk], entities: [cart] })],
  })
  await service.node.spawn(clerk, 'desk')
  for (let key = 0; key < 300; key++) await service.node.entity(cart, `c${key}`).ask('touch')
  await using ui = await openInspector(service, 'cluster')
  const { page } = ui
  await page.getByText(/30\d entities/).waitFor()
  await page.getByRole('button', { name: 'desk' }).press('Enter')
  await page.getByRole('button', { name: 'Kill' }).press('Enter')
  await page.getByRole('dialog').getByRole('button', { name: 'Kill' }).press('Enter')
  await page.getByRole('button', { name: 'desk restarted' }).waitFor()
  expect([await ui.axe(), ui.errors]).toEqual([[], []])

  const sent = []
  page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(payload)))
  await ui.goto('logs')
  await page.reload()
  const count = (command) => sent.filter((frame) => frame.includes(command)).length
  await expect.poll(() => count('inspector logs'), { timeout: 30_000 }).toBeGreaterThan(1)
  expect(count('stuck ls')).toBe(0)
})

test.skipIf(!hasChromium)(
  'fits 100 nodes on a screen, and opens those that are lost or have taken over',
  async () => {
    await using service = await serveInProcess()
    const [report] = await service.node.admin.nodes()
    await using ui = await openInspector(service, 'logs')
    const { page } = ui
    const names = Array.from({ length: 100 }, (_, index) => `n${index + 1}`)
    const threadOf = (slot, root) => ({
      slot,
      more: 0,
      entities: 2_500,
      actors: [{ path: root, root, depth: 0, status: 'running', restarts: 0, isBuiltIn: false }],
    })
    const places = Object.fromEntries(
      names.map((name) => [name, [0, 1, 2].map((slot) => threadOf(slot, `desk-${name}-${slot}`))]),
    )
    const nodes = names.map((name) => ({ ...report, name }))
    // The page gets generated feeds, because 100 processes would not fit a test machine.
    const snapshots = {
      'inspector places': places,
      'inspector cluster': { nodes, lost: [], council: null, markers: [], history: {} },
    }
    const feeds = {}
    await page.routeWebSocket(/\/ws/, (socket) => {
      const server = socket.connectToServer()
      socket.onMessage((frame) => {
        const { id, name } = JSON.parse(String(frame))
        if (!(name in snapshots)) return server.send(frame)
        feeds[name] = (...value) => socket.send(JSON.stringify({ type: 'data', id, value }))
        feeds[name]([[], snapshots[name]])
      })
    })
    await page.reload()
    await ui.goto('cluster')
    await page.getByRole('group', { name: 'Choose a node' }).getByText('n42').press('Enter')
    await page.getByRole('button', { name: 'desk-n42-1' }).waitFor()

    feeds['inspector cluster'](
      [['nodes'], nodes.toSpliced(76, 1)],
      [['lost'], [{ name: 'n77', atMs: Date.now(), why: '' }]],
    )
    feeds['inspector places']([['n77']], [['n99', '1'], threadOf(1, 'desk-n77-1')])
    await page.getByRole('button', { name: 'desk-n77-1 taken over from n77' }).waitFor()
    await page.getByRole('group', { name: 'Actors on n77' }).getByText('lost').waitFor()
    const { y, height } = await page.locator('.actor-map').boundingBox()
    expect(y + height).toBeLessThan(800)
    expect(ui.errors).toEqual([])
  },
)

test.skipIf(!hasChromium)(
  "the chosen actor's actions are in view on a phone, and next in the tab order",
  async () => {
    await using service = await serveInProcess()
    for (let index = 10; index < 50; index++)
      await service.node.spawn(clerk, `desk-with-a-rather-long-name-${index}`)
    await using ui = await openInspector(service, 'cluster')
    const { page } = ui
    await page.setViewportSize({ width: 390, height: 800 })
    await page.getByRole('button', { name: 'name-10' }).press('Enter')
    const { y, height } = await page.getByRole('button', { name: 'Kill' }).boundingBox()
    expect(y + height).toBeLessThan(800)
    for (let count = 0; count < 5; count++) await page.keyboard.press('Tab')
    expect(await page.locator(':focus').textContent()).toBe('Move')
    await page.getByRole('button', { name: 'Deselect' }).press('Enter')
    expect(await page.locator(':focus').textContent()).toContain('name-10')
  },
)
