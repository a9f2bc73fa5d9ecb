// A result reaches its readers by the page and by email, and nothing else does.
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { alertActor } from '../../../actors/pipelines/orchestration/alert-actor.ts'
import { webFolder } from '../../../node/inspector/web-build.ts'
import { hasChromium, launchChromium } from '../../support/browser.ts'
import { freePort } from '../../support/programs.ts'
import { serveInProcess } from '../../support/serve.ts'
import { api, eventually, project } from './fixtures.ts'
import {
  messageIdOf,
  python,
  run,
  smtpTarget,
  startMailServer,
  tasks,
  tokenOf,
  totals,
  workbookOf,
} from './mailed-report.ts'

test('a reader gets the last good result and nothing else, and other roles gain nothing', async () => {
  await using service = await serveInProcess({ apps: ['pipelines'] })
  await run(service)
  await run(service, 'city,amount,secret\n')
  const [reader, viewer] = [
    await tokenOf(service, 'pipeline-result-reader@default'),
    await tokenOf(service, 'pipeline-viewer'),
  ]
  const get = (path, token = reader) =>
    fetch(service.url + path, { headers: { authorization: `Bearer ${token}` } })
  const rows = '/files/pipelines/default/result?name=sales&format=json'
  expect(await (await get('/api/v1/pipeline-results')).json()).toMatchObject([
    { title: 'Sales by city', run: 1, failed: expect.any(String), results: [{ task: 'load', rows: 2 }] },
  ])
  expect((await (await get(`${rows}&task=load&rows=result`)).json()).rows).toEqual(totals)
  for (const query of ['task=orders', 'task=totals', 'task=load&run=2'])
    expect((await get(`${rows}&rows=result&${query}`)).status, query).toBe(404)
  for (const path of [
    ...['output', 'rejected', 'target'].map((kind) => `${rows}&task=load&rows=${kind}`),
    '/files/pipelines/default?path=out.sqlite',
    ...['pipelines', 'pipelines/sales', 'pipelines/sales/runs/1', 'connectors'].map(
      (route) => `/api/v1/${route}`,
    ),
  ])
    expect((await get(path)).status, path).toBe(403)
  for (const path of ['/api/v1/pipeline-results', `${rows}&task=load&rows=result`])
    expect((await get(path, viewer)).status, path).toBe(403)
})

test.skipIf(python === undefined)(
  'mails each result once, through a restart, and only to its own list',
  async () => {
    const [port, files] = [await freePort(), project()]
    const alerts = [smtpTarget(port)]
    const options = {
      apps: ['pipelines'],
      data: files.path('data'),
      config: { pipelines: { alerts, url: 'https://example.com' } },
    }
    const mails = await startMailServer(port)
    {
      await using service = await serveInProcess(options)
      await run(service)
      await service.call('pipeline notify', { name: 'sales', to: ['oncall@example.com'] })
      await service.call('pipeline notify', { name: 'sales', to: ['boss@example.com'], results: true })
      await run(service)
      await run(service, 'city,amount,secret\n')
      await expect.poll(() => mails().length, eventually).toBe(4)
    }
    await using service = await serveInProcess(options)
    await run(service)
    await expect.poll(() => mails().length, eventually).toBe(7)
    const results = mails().filter((mail) => mail.includes('sales.xlsx'))
    expect(results.map((mail) => /^To: (.*)/m.exec(mail)?.[1])).toEqual([
      'boss@example.com',
      'boss@example.com',
    ])
    expect(new Set(results.map(messageIdOf)).size).toBe(2)
    expect(results[0]).toContain('https://example.com/#/pipeline-reports')
    // Both runs have read the same rows as the first.
    const subjects = new Set(results.map((mail) => /^Subject: (.*)/m.exec(mail)?.[1]))
    expect([...subjects]).toEqual([expect.stringMatching(/^Sales by city: unchanged since \d{4}-/)])
    files.put('mailed.xlsx', workbookOf(results[0]!))
    expect((await files.read({ path: 'mailed.xlsx' })).rows).toEqual(totals)
  },
)

test.skipIf(python === undefined)(
  'a waiting email outlasts restarts, also one without a mail server',
  async () => {
    const [port, files] = [await freePort(), project()]
    const start = (alerts) =>
      serveInProcess({
        apps: ['pipelines'],
        data: files.path('data'),
        config: { pipelines: { alerts, artifactRuns: 1 } },
      })
    // As the queue's timer does after a minute.
    const retry = ({ node }) => node.entity(alertActor, 'default.sales.results').ask('send')
    {
      await using service = await start([smtpTarget(port)])
      await run(service)
      await service.call('pipeline notify', { name: 'sales', to: ['boss@example.com'], results: true })
      for (const amount of [1, 2, 3]) await run(service, `city,amount\nOslo,${amount}\n`)
    }
    {
      await using service = await start([])
      await retry(service)
      await run(service, 'city,amount\nOslo,4\n')
    }
    const mails = await startMailServer(port)
    await using service = await start([smtpTarget(port)])
    await retry(service)
    await expect.poll(() => mails().length, eventually).toBe(4)
    for (const [index, mail] of mails().entries()) {
      files.put('mailed.xlsx', workbookOf(mail))
      expect((await files.read({ path: 'mailed.xlsx' })).rows).toEqual([{ city: 'Oslo', total: index + 1 }])
    }
    await expect.poll(() => globSync('**/*-mail', { cwd: files.folder }), eventually).toEqual([])
  },
)

test.skipIf(python === undefined)(
  'a reader or a file that the mail server refuses delays no other',
  async () => {
    const [port, files, alerts] = [await freePort(), project(), [] as string[]]
    const webhook = { type: 'webhook', url: await api(({ body }) => alerts.push(body)) }
    // It defers one address twice, knows another not at all, and takes no workbook.
    files.put(
      'picky.py',
      `
from aiosmtpd.handlers import Debugging
class Picky(Debugging):
    deferred = 0
    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith('gone'): return '550 Unknown'
        if address.startswith('grey') and self.deferred < 2:
            self.deferred += 1
            return '450 Later'
        envelope.rcpt_tos.append(address)
        return '250 OK'
    async def handle_DATA(self, server, session, envelope):
        if b'.xlsx' in envelope.content: return '552 Too big'
        print('For:', *envelope.rcpt_tos)
        return await super().handle_DATA(server, session, envelope)
`,
    )
    const mails = await startMailServer(port, { folder: files.folder, name: 'picky.Picky' })
    const config = { pipelines: { alerts: [webhook, { ...smtpTarget(port), to: 'gone@example.com' }] } }
    await using service = await serveInProcess({ apps: ['pipelines'], config })
    await run(service)
    const to = ['boss@example.com', 'grey@Example.com', 'gone@example.com']
    await service.call('pipeline notify', { name: 'sales', to, results: true })
    const readers = () => mails().map((mail) => /For: (.*)/.exec(mail)?.[1])
    await run(service)
    await expect.poll(readers, eventually).toEqual(['boss@example.com'])
    await run(service)
    await expect
      .poll(readers, eventually)
      .toEqual(['boss@example.com', 'boss@example.com grey@example.com', 'grey@example.com'])
    expect(mails()[0]).toContain('No file is attached')
    expect(messageIdOf(mails()[2])).toBe(messageIdOf(mails()[0]))
    await expect.poll(() => alerts.join(), eventually).toContain('refused it for gone@example.com')
  },
)

test('a rerun that keeps the rows of a source has their time', async () => {
  await using service = await serveInProcess({ apps: ['pipelines'] })
  const upload = (name, text) => service.call('pipeline upload', { file: { name, text } })
  const both = { ...tasks, late: { read: { path: 'late.csv' }, retry: { attemptsMax: 1 } } }
  await upload('orders.csv', 'city,amount\nOslo,2\n')
  await upload('late.csv', 'id\n1\n')
  await service.call('pipeline save', { definition: JSON.stringify({ name: 'sales', tasks: both }) })
  await upload('late.csv', 'id\n"1\n2,3\n')
  expect((await service.call('pipeline run', { name: 'sales', wait: true })).status).toBe('failed')
  const failedMs = Date.now()
  await upload('late.csv', 'id\n1\n')
  await service.call('pipeline rerun', { name: 'sales', run: 1, wait: true })
  const [{ sources }] = await service.call('pipeline results')
  expect(Date.parse(sources.find(({ name }) => name === 'orders').changed)).toBeLessThan(failedMs)
})

test.skipIf(!hasChromium)(
  'a reader sees the report on a phone, and an owner adds a file at a URL',
  async () => {
    await webFolder()
    await using service = await serveInProcess({ apps: ['agents'] })
    await run(service)
    await run(service, 'city,amount,secret\n')
    await using browser = await launchChromium()
    async function signIn(token, width) {
      const context = await browser.newContext({ viewport: { width, height: 800 } })
      await context.request.post(`${service.url}/api/v1/session`, {
        data: { token },
        headers: { origin: service.url },
      })
      return context.newPage()
    }
    const page = await signIn(await tokenOf(service, 'pipeline-result-reader@default'), 390)
    await page.goto(service.url)
    await page.getByText('The last update failed').waitFor()
    await page.getByRole('figure', { name: 'total by city' }).waitFor()
    await page.getByRole('cell', { name: 'Riga' }).waitFor()
    if (process.env['SCREENSHOTS'])
      await page.screenshot({ path: join(process.env['SCREENSHOTS'], 'report.png') })
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390)

    const owner = await signIn(service.token, 1200)
    await owner.goto(`${service.url}/#/pipelines?name=sales`)
    await owner.getByRole('button', { name: 'Accept this run' }).waitFor()
    await owner.getByText('Add sources or hide columns').first().click()
    await owner.getByRole('button', { name: 'Add a file at a URL' }).first().click()
    const dialog = owner.getByRole('dialog')
    await dialog.locator('[name="name"]').fill('plan')
    await dialog.locator('[name="option.url"]').fill(await api(() => 'city,planned\nOslo,7\n'))
    await dialog.locator('[name="option.format"]').selectOption('csv')
    await dialog.getByRole('button', { name: 'Test connection' }).click()
    await owner.getByText('The connection works').waitFor()
    expect(await service.call('connector list', {})).toEqual([])
    await dialog.getByRole('button', { name: 'Save connection' }).click()
    await owner.getByLabel('planned').waitFor()

    const definition = JSON.stringify({
      name: 'plan',
      retry: { attemptsMax: 1 },
      tasks: { a: { read: { connection: 'plan' } } },
    })
    await service.call('pipeline save', { definition })
    const url = await api((_, response) => (response.writeHead(401), 'Wrong password'))
    const refused = { name: 'plan', connector: 'http-file', options: { url, format: 'csv' } }
    await expect(service.call('connector save', { ...refused, test: true })).rejects.toThrow('status 401')
    await service.call('connector save', refused)
    await service.call('pipeline run', { name: 'plan', wait: true })
    await owner.getByRole('tab', { name: 'Triggers' }).click()
    await owner.getByLabel('When to run').fill('*/30 7 * * *')
    await owner.getByLabel('In the time zone').fill('Europe/Riga')
    await owner.getByRole('button', { name: 'Set schedule' }).click()
    await owner.getByText('Saved as a new version').waitFor()
    const { pipeline } = await service.call('pipeline show', { name: 'sales' })
    expect(pipeline).toMatchObject({ tasks, schedule: { cron: '*/30 7 * * *', timeZone: 'Europe/Riga' } })

    await owner.goto(`${service.url}/#/pipelines?name=plan`)
    await owner.getByRole('button', { name: 'Edit the connection plan' }).click()
    expect(await dialog.locator('[name="option.url"]').inputValue()).toBe(url)
  },
)

test.skipIf(!hasChromium)("labels a chart's days alike in every time zone", async () => {
  await webFolder()
  await using service = await serveInProcess({ apps: ['pipelines'] })
  const days = Array.from({ length: 6 }, (_, day) => `2026-03-1${day},${day}`)
  await service.call('pipeline upload', {
    file: { name: 'days.csv', text: `day,total\n${days.join('\n')}\n` },
  })
  const daily = {
    days: { read: { path: 'days.csv' } },
    load: { inputs: ['days'], write: { path: 'out.csv' } },
  }
  await service.call('pipeline save', { definition: JSON.stringify({ name: 'daily', tasks: daily }) })
  await service.call('pipeline run', { name: 'daily', wait: true })
  await using browser = await launchChromium()
  const drawn = []
  for (const timezoneId of ['UTC', 'Europe/Moscow', 'America/Lima']) {
    const context = await browser.newContext({ timezoneId, locale: 'sv' })
    const session = { data: { token: service.token }, headers: { origin: service.url } }
    await context.request.post(`${service.url}/api/v1/session`, session)
    await context.addInitScript(`
      window.labels = new Map()
      const { fillText } = CanvasRenderingContext2D.prototype
      CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
        if (text.startsWith('2026')) window.labels.set(x, text)
        fillText.call(this, text, x, y)
      }`)
    const page = await context.newPage()
    await page.goto(`${service.url}/#/pipeline-reports`)
    await expect.poll(() => page.evaluate('window.labels.size'), eventually).toBeGreaterThan(1)
    drawn.push(await page.evaluate('[...window.labels]'))
  }
  expect(drawn[0][0][1]).toBe('2026-03-10')
  expect(drawn.slice(1)).toEqual([drawn[0], drawn[0]])
})
