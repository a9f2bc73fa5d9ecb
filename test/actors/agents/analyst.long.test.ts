// An analyst's work from upload to download: in Chromium, and on three nodes that lose one.
import { readFileSync } from 'node:fs'
import readWorkbook from 'read-excel-file/node'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { serveInProcess, serveProcesses } from '../../support/serve.ts'
import { eventually, project } from '../pipelines/fixtures.ts'
import {
  atSeven,
  files,
  finished,
  renamedOrders,
  repairOf,
  report,
  request,
  run,
  startModel,
} from './analyst.ts'

test.skipIf(!hasChromium)(
  'uploads, generates, revises, repairs, reverts and downloads in the browser',
  async () => {
    await using model = await startModel()
    await using service = await serveInProcess({ apps: ['agents'], config: model.config })
    await service.call('pipeline project create', { name: 'sales' })
    await using ui = await openInspector(service, 'connectors?project=sales')
    const { page } = ui
    // The page asks before an upload replaces a file.
    page.on('dialog', (dialog) => dialog.accept())
    const click = (name, role = 'button') => page.getByRole(role, { name, exact: true }).click()
    const saved = () => service.call('pipeline show', { project: 'sales', name: 'report' })
    async function upload(contents) {
      const chosen = Object.entries(contents).map(([name, text]) => ({
        name,
        mimeType: 'text/csv',
        buffer: Buffer.from(text),
      }))
      await page.getByLabel('File', { exact: true }).setInputFiles(chosen)
      await click('Upload')
      await page.getByText('First rows of').waitFor()
    }
    async function approve(effect) {
      await page
        .getByText(/^Effect on the current data|^No draft|^Cannot/)
        .first()
        .waitFor()
      expect(await page.locator('main').innerText()).toContain(effect)
      expect(await ui.axe()).toEqual([])
      await click('Approve')
      await click('Open report to run it', 'link')
    }
    async function runNow(lastRun, status) {
      await click('Run now')
      await expect.poll(saved, eventually).toMatchObject({ lastRun, status })
    }
    async function download(name) {
      const [file] = await Promise.all([page.waitForEvent('download'), click(name, 'link')])
      return readFileSync(await file.path())
    }

    await upload(files)
    await click('Pipeline agents', 'link')
    for (const name of Object.keys(files)) await page.getByLabel(name, { exact: true }).check()
    await page.getByLabel('What should it produce?').fill(request)
    model.answers(report)
    await click('Generate')
    await approve('adds 2 rows, deletes 0, runs daily at 06:00')
    await runNow(1, 'succeeded')

    model.answers(atSeven)
    await page.getByLabel('What should change?').fill('Запускай в семь')
    await click('Revise')
    await page.locator('ins', { hasText: '0 7 * * *' }).waitFor()
    await approve('adds 0 rows, deletes 0, runs daily at 07:00')
    const second = await saved()

    await click('Connectors', 'link')
    await upload({ 'заказы.csv': renamedOrders })
    await click('Pipelines', 'link')
    await click('report', 'link')
    await runNow(2, 'failed')
    model.answers(repairOf(second.pipeline))
    await click('Suggest a repair')
    await approve('adds 1 row, deletes 0, runs daily at 07:00')
    expect(JSON.stringify(model.seen[0])).toMatch(/количество.*Its run failed.*штук/)
    await runNow(3, 'succeeded')

    // A version can be restored only if it fits the sources, so the column gets its old name back.
    await click('Connectors', 'link')
    await upload({ 'заказы.csv': files['заказы.csv'] })
    await click('Pipelines', 'link')
    await click('report', 'link')
    await click('Versions', 'tab')
    await click('2')
    await page.getByText('штук * цена').waitFor()
    await click('Revert to this')
    await expect.poll(saved, eventually).toMatchObject({ version: 4, text: second.text })
    await click('Run', 'tab')
    const [sheet] = await readWorkbook(await download('Download the whole target as XLSX'))
    expect(sheet.data).toEqual([
      ['id', 'город', 'название', 'сумма'],
      [1, 'Тверь', 'Чай', 21],
      [2, 'Омск', '=1+1', 20.25],
      [4, 'Омск', 'Чай', 31.5],
    ])
    await page.getByText('Tasks and their rows').click()
    expect(String(await download("Download this run's rows as CSV"))).toMatch(
      /^\uFEFFid,город,название,сумма\n4,Омск,Чай,31.50?\n$/,
    )
    expect(ui.errors).toEqual([])
  },
)

test.for(['mirrors', 'PostgreSQL'])('files and drafts outlive a node, with %s', async (store, { skip }) => {
  skip(store === 'PostgreSQL' && postgresBin() === undefined, 'needs PostgreSQL')
  await using cleanup = new AsyncDisposableStack()
  const model = cleanup.use(await startModel())
  const { path } = project()
  const options = {
    apps: ['agents'],
    config: { ...model.config, pipelines: { files: path('files'), artifacts: path('artifacts') } },
  }
  const nodes = []
  if (store === 'mirrors') nodes.push(...cleanup.use(await serveProcesses({ ...options, count: 3 })).nodes)
  else {
    const env = {
      TROUPE_STORE: cleanup.use(await startPostgres()).url,
      TROUPE_CLUSTER_SECRET: crypto.randomUUID(),
    }
    for (const name of ['n1', 'n2', 'n3'])
      nodes.push({
        ...cleanup.use(await serveProcesses({ ...options, env, args: [`--name=${name}`] })).nodes[0],
        name,
      })
  }
  for (const [name, text] of Object.entries(files)) {
    const bytes = Buffer.from(text)
    const url = `/files/pipelines/default?path=${name}&upload=1&size=${bytes.length}`
    await nodes[0].fetch(url, { method: 'PUT', body: bytes.subarray(0, 9) })
    await nodes[1].fetch(`${url}&offset=9`, { method: 'PUT', body: bytes.subarray(9) })
    expect(await (await nodes[2].fetch(`/files/pipelines/default?path=${name}`)).text()).toBe(text)
  }
  const answer = Promise.withResolvers()
  model.answers(answer.promise)
  const started = await nodes[0].call('agents start', {
    request,
    with: Object.keys(files),
    full: true,
    explore: true,
  })
  await expect.poll(() => model.seen.length, eventually).toBe(2)
  const { node: owner } = await nodes[0].call('info', { actor: `agents-generation/default:${started.id}` })
  await nodes.find(({ name }) => name === owner).kill()
  answer.resolve(report)
  const [one, other] = nodes.filter(({ name }) => name !== owner)
  expect(await finished(one, started)).toMatchObject({ status: 'ready' })
  model.answers(atSeven)
  const { id } = await finished(
    one,
    await other.call('agents start', { request: 'В семь', draft: started.id }),
  )
  await one.call('pipeline approve', { id })
  expect(await run(one, 'report')).toMatchObject({ status: 'succeeded', rowsWritten: 2 })
  const result = await other.fetch('/files/pipelines/default/result?name=report&task=load&rows=target')
  expect(await result.text()).toContain('1,Тверь,Чай,21')
})
