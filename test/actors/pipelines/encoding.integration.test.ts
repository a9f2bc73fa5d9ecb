// Files in a code page: the question on the pages, cursors that go on, and `troupe check`.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { runCli, serveInProcess } from '../../support/serve.ts'
import { startModel } from '../agents/analyst.ts'
import { eventually } from './fixtures.ts'

/** Windows-1251 has the letters from А to я in their order. */
const fromExcel = (text: string): Buffer =>
  Buffer.from(Array.from(text, (sign) => sign.charCodeAt(0) - (sign >= 'А' ? 0x350 : 0)))
const upload = (service, name, text) =>
  service.call('pipeline upload', { file: { name, base64: fromExcel(text).toString('base64') } })
const shoot = (ui, name) =>
  process.env['SCREENSHOTS'] && ui.screenshot(join(process.env['SCREENSHOTS'], `${name}.png`))

test.skipIf(!hasChromium)('a saved pipeline is listed, asks, and goes on from its cursor', async () => {
  await using service = await serveInProcess({ apps: ['pipelines'] })
  const target = { path: 'out.sqlite', table: 't' }
  const tasks = {
    a: { read: { path: 's_*.csv', series: true, cursor: 'id' } },
    load: { inputs: ['a'], write: { ...target, mode: 'append' } },
  }
  await upload(service, 's_1.csv', 'id;city\n1;Riga\n')
  await service.call('pipeline save', {
    definition: JSON.stringify({ name: 'r', retry: { attemptsMax: 1 }, tasks }),
  })
  await service.call('pipeline run', { name: 'r', wait: true })
  await upload(service, 's_2.csv', 'id;city\n2;Тверь\n')
  const check = async () => (await runCli(['check', '--app', 'pipelines', '--from', service.data])).stdout
  expect(await check()).toMatch(/default\/r needs the right encoding in its source "a". s_2.csv/)
  await service.call('pipeline run', { name: 'r', wait: true })

  await using ui = await openInspector(service, 'pipelines?name=r')
  await ui.page.getByRole('button', { name: 'Cyrillic (windows-1251)' }).click()
  await ui.page.getByRole('cell', { name: 'Тверь' }).waitFor()
  await shoot(ui, 'encoding-run')
  expect(await ui.axe()).toEqual([])
  await ui.page.getByRole('button', { name: 'Use Cyrillic' }).click()
  await expect
    .poll(() => service.call('pipeline show', { name: 'r' }), eventually)
    .toMatchObject({ status: 'succeeded' })
  expect((await service.call('connector preview', { source: target })).rows).toEqual([
    { id: 1, city: 'Riga' },
    { id: 2, city: 'Тверь' },
  ])
  expect(await check()).not.toContain('encoding')
})

test.skipIf(!hasChromium)('a file from Excel takes two clicks in a new request', async () => {
  await using model = await startModel()
  await using service = await serveInProcess({ apps: ['agents'], config: model.config })
  await using ui = await openInspector(service, 'pipelines')
  const click = (name) => ui.page.getByRole('button', { name, exact: true }).click()
  await click('New pipeline')
  await ui.page.getByLabel('What should it produce?').fill('All rows')
  const file = { name: 'people.csv', mimeType: 'text/csv', buffer: fromExcel('id;Пол\n1;М\n2;Ж\n') }
  await ui.page.getByLabel('Or upload a file').setInputFiles(file)
  await click('Cyrillic (windows-1251)')
  await ui.page.getByRole('cell', { name: 'Ж' }).waitFor()
  await shoot(ui, 'encoding-request')
  await click('Use Cyrillic (windows-1251)')
  await ui.page.getByLabel('Пол').waitFor()
  model.answers({ name: 'people', sql: 'FROM people' })
  await click('Generate')
  await click('Approve')
  await ui.page.getByText('Saved as version').waitFor()
  const { pipeline } = await service.call('pipeline show', { name: 'people' })
  expect(Object.values(pipeline.tasks)[0].read).toMatchObject({ encoding: 'windows-1251' })
})
