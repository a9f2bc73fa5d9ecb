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
