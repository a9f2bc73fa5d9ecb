import { build } from 'vite'
import { expect, test } from 'vitest'
import { hasChromium, launchChromium } from '../../support/browser.ts'

test.skipIf(!hasChromium)('the old value never returns after caughtUp, whenever React renders', async () => {
  const [{ output }] = await build({
    configFile: false,
    logLevel: 'error',
    define: { 'process.env.NODE_ENV': '"production"' },
    build: {
      write: false,
      lib: { entry: `${import.meta.dirname}/like-page.ts`, name: 'page', formats: ['iife'] },
    },
  })
  await using browser = await launchChromium()
  const page = await browser.newPage()
  await page.addScriptTag({ content: output[0].code })
  const delays = [0, 1, 2, 3, 4, 5, 6]
  const shown = await Array.fromAsync(delays, (tasks) => page.evaluate(`page.like(${tasks})`))
  expect(shown).toEqual(delays.map(() => ['liked']))
})
