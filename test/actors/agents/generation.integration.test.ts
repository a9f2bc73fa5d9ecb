// Generates and approves a pipeline in the browser, with scripted replies and real tools and checks.
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { file, service } from './generation-service.ts'

test.skipIf(!hasChromium)('generates and approves in the browser', async () => {
  await using ui = await openInspector(service, 'agents')
  const { page } = ui
  await page.getByLabel('What should it produce?').fill('выручка по месяцам и странам')
  await page.getByLabel('Or upload a file').setInputFiles(file('invoices.csv'))
  await page.getByRole('button', { name: 'Replace it for all pipelines' }).click()
  await page.getByRole('checkbox', { name: 'invoices.csv', checked: true }).waitFor()
  await page.getByRole('button', { name: 'Generate' }).click()
  await page.getByLabel('Pipeline name').fill('taken', { timeout: 120_000 })
  const definition = JSON.stringify({ name: 'taken', tasks: { a: { read: { path: 'invoices.csv' } } } })
  await service.call('pipeline save', { definition })
  await page.getByRole('button', { name: 'Approve' }).click()
  await page.getByText('There is already a pipeline "taken"').waitFor()
  await page.getByLabel('Pipeline name').fill('from-browser')
  await page.getByRole('cell', { name: 'Japan' }).waitFor()
  expect(await ui.axe()).toEqual([])
  await page.getByRole('button', { name: 'Approve' }).click()
  await page.getByText('Saved as version 1').waitFor()
  await page.getByRole('tab', { name: 'Messages' }).click()
  await page.getByText('The column is named total.').waitFor()
  await page.getByRole('tab', { name: 'Source schema' }).click()
  await page.getByText('invoices').first().waitFor()
  expect(ui.errors).toEqual([])
})
