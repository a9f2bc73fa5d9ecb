// Opens `card-page.ts` on a service's origin, as the global `cards`.
import { build } from 'vite'

export async function openCardPage(browser, url: string) {
  const [{ output }] = await build({
    configFile: false,
    logLevel: 'error',
    define: { 'process.env.NODE_ENV': '"production"' },
    build: {
      write: false,
      lib: { entry: `${import.meta.dirname}/card-page.ts`, name: 'cards', formats: ['iife'] },
    },
  })
  const page = await browser.newPage()
  page.setDefaultTimeout(60_000)
  await page.goto(`${url}/readyz`)
  await page.addScriptTag({ content: output[0].code })
  return page
}
