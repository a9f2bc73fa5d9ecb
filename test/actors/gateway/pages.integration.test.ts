// An administrator sets the gateway up on its pages, in Chromium.
import { join } from 'node:path'
import { startScriptedProvider } from 'troupe/gateway'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { freePort } from '../../support/programs.ts'
import { serveInProcess } from '../../support/serve.ts'

test.skipIf(!hasChromium)(
  'adds a provider, a model and a price, and raises the budget of a refused key',
  async () => {
    await using provider = await startScriptedProvider(() => 'Hello')
    await using service = await serveInProcess({ apps: ['gateway'] })
    await using ui = await openInspector(service, 'gateway?tab=models')
    const { page } = ui
    async function submit(button, fields) {
      for (const [label, value] of Object.entries(fields))
        await page.getByLabel(label, { exact: true }).fill(value)
      await page.getByRole('button', { name: button, exact: true }).click()
    }
    async function review(name) {
      if (process.env['SCREENSHOTS']) await ui.screenshot(join(process.env['SCREENSHOTS'], `${name}.png`))
      expect([...(await ui.axe()), ...ui.errors]).toEqual([])
    }
    const mistypedUrl = `http://127.0.0.1:${await freePort()}/v1`
    await submit('Add provider', { 'Provider name': 'local', URL: mistypedUrl, 'API key': 'the first key' })
    await page.getByText('The provider is added').waitFor()
    await submit('Add model', {
      'Name that clients use': 'chat',
      'Its provider': 'local',
      "The provider's model": 'm',
      'Dollars per million input tokens': '0.15',
      'Dollars per million output tokens': '0.6',
    })
    await page.getByText('The model is added').waitFor()
    await page.getByRole('row', { name: 'chat local/m $0.15 input, $0.6 output' }).waitFor()
    await submit('Add provider', { 'Provider name': 'local', URL: provider.url })
    await page
      .getByRole('alert')
      .getByText(/exists/)
      .waitFor()
    await review('gateway-models')
    await page.getByLabel('Replace the provider').check()
    await submit('Add provider', {})
    await expect.poll(() => page.getByLabel('Provider name').inputValue()).toBe('')

    const { key } = await service.call('gateway key create', { name: 'team', budget: 0 })
    const ask = () =>
      service.fetch('/v1/chat/completions', {
        method: 'POST',
        headers: { 'x-api-key': key },
        body: JSON.stringify({ model: 'chat', messages: [{ role: 'user', content: 'Hi' }] }),
      })
    expect((await ask()).ok).toBe(false)
    await page.getByRole('tab', { name: 'Keys' }).click()
    const row = page.getByRole('row', { name: /^team/ })
    await row.getByText(/^refused/).waitFor()
    await review('gateway-keys')
    await row.getByRole('button', { name: 'Change budget' }).click()
    await review('gateway-budget')
    await submit('Save budget', { 'New budget in dollars': '2.5' })
    await row.getByText('$2.50').waitFor()
    expect(await (await ask()).json()).toMatchObject({ choices: [{ message: { content: 'Hello' } }] })
    await row.getByText('ok', { exact: true }).waitFor()

    await page.getByRole('tab', { name: 'Models' }).click()
    await page.getByRole('row', { name: /^chat/ }).getByRole('button', { name: 'Remove' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click()
    await page.getByRole('row', { name: /^chat/ }).waitFor({ state: 'detached' })
  },
)
