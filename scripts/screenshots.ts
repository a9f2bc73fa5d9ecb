// `npm run screenshots`: takes the manual's pictures from a running demo. Name images to take only those.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startDemo } from '../scenarios/demo/start-demo.ts'
import { openInspector } from '../test/support/browser.ts'
import { root } from './source-tree.ts'
import type { Page } from 'playwright-core'

/** Lets the charts fill. */
const warmUpMs = 35_000

const images: Readonly<Record<string, { route: string; prepare?: (page: Page) => Promise<void> }>> = {
  inspector: { route: '' },
  academy: {
    route: 'academy?lesson=loops',
    async prepare(page) {
      await page
        .getByLabel('Lesson code')
        .fill('function countdown(n) {\n  while (n > 0) {\n    console.log(n)\n  }\n}')
      await page.getByRole('button', { name: 'Check' }).click()
      await page.getByRole('status', { name: 'Feedback' }).getByText('does not end').waitFor()
    },
  },
  graph: { route: 'graph' },
  healing: {
    route: 'incidents',
    prepare: (page) => page.getByRole('row').nth(1).waitFor({ timeout: 120_000 }),
  },
  pipelines: { route: 'pipelines' },
  gateway: { route: 'gateway' },
  agents: { route: 'agents' },
  governance: { route: 'proposals' },
  ledger: { route: 'ledger' },
}

const wanted = process.argv.slice(2)
await using demo = await startDemo({
  nodeCount: 3,
  port: 0,
  only: undefined,
  signal: new AbortController().signal,
  log: () => {},
})
await demo.seeded
await using browser = await openInspector({ url: demo.loginUrl, token: demo.token }, 'tour')
// The page of incidents would be empty otherwise.
await browser.page.getByRole('button', { name: 'Leak memory' }).click()
await sleep(warmUpMs)
await browser.page.setViewportSize({ width: 1_280, height: 760 })
for (const [name, { route, prepare }] of Object.entries(images)) {
  if (wanted.length > 0 && !wanted.includes(name)) continue
  await browser.goto(route)
  await prepare?.(browser.page)
  await sleep(2_000)
  await browser.page.screenshot({ path: join(root, 'docs/images', `${name}.png`) })
}
// This picture comes last, because it kills a node.
if (wanted.length === 0 || wanted.includes('map')) {
  const map = browser.page.locator('.actor-map')
  await browser.page.setViewportSize({ width: 1_366, height: 1_200 })
  await browser.goto('tour')
  await map.getByText('avatar courier').waitFor()
  await browser.page.getByRole('button', { name: 'Kill n3' }).click()
  await map
    .filter({ hasText: 'lost' })
    .filter({ hasText: 'taken over from n3' })
    .filter({ hasText: 'avatar ' })
    .waitFor()
  await map.screenshot({ path: join(root, 'docs/images/map.png') })
}
// A family's mock servers may still be open.
setTimeout(() => process.exit(), 10_000).unref()
