// The pipelines app over HTTP, in a browser and on a cluster.
import { join } from 'node:path'
import { writeSalesSample } from 'troupe/pipelines'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { runCli, serveInProcess } from '../../support/serve.ts'
import { api, eventually, project } from './fixtures.ts'

const idle = 'name: idle\nparams: { n: 1 }\ntasks: { a: { waitMs: 0 } }'
const post = (body: unknown, headers = {}) => ({
  method: 'POST',
  headers: { 'content-type': 'application/json', ...headers },
  body: JSON.stringify(body),
})

test('keeps versions, deletes softly and starts runs from a webhook', async () => {
  await using service = await serveInProcess({ apps: ['pipelines'] })
  const get = async (path: string) => (await service.fetch(`/api/v1${path}`)).json()
  const save = async (body: object) => (await service.fetch('/api/v1/pipelines', post(body))).status
  expect(await save({ definition: idle })).toBe(201)
  expect(await save({ definition: `${idle} # two`, baseVersion: 1 })).toBe(201)
  expect(await save({ definition: `${idle} # three`, baseVersion: 1 })).toBe(409)
  expect(await save({ definition: 'name: idle' })).toBe(400)
  expect(await get('/pipelines/idle?at=1')).toMatchObject({ text: idle })

  await service.fetch('/api/v1/pipelines/idle', { method: 'DELETE' })
  expect(await get('/pipelines')).toEqual([])
  await expect(service.call('pipeline run', { name: 'idle' })).rejects.toMatchObject({
    code: 'pipeline-deleted',
  })
  await service.call('pipeline restore', { name: 'idle' })

  const { path, secret } = await service.call('pipeline webhook', { name: 'idle' })
  const hook = (key: string) =>
    fetch(
      service.url + path,
      post({ n: 2, other: [] }, { 'x-webhook-secret': key, 'idempotency-key': 'once' }),
    )
  expect((await hook('wrong')).status).toBe(401)
  for (const _ of [1, 2]) expect(await (await hook(secret)).json()).toEqual({ run: 1 })
  expect(await get('/pipelines/idle/runs/1?wait=true')).toMatchObject({
    status: 'succeeded',
    version: 2,
    params: { n: 2 },
  })
  await expect
    .poll(async () => (await service.fetch('/metrics')).text(), eventually)
    .toMatch(/pipeline_runs_total\{.*succeeded.*\} 1/)
  await expect
    .poll(async () => JSON.stringify(await service.call('ledger list', {})), eventually)
    .toContain('default/idle')
})

test('with TROUPE_URL, runs a saved pipeline on the server and a file locally', async () => {
  await using service = await serveInProcess({ apps: ['pipelines'] })
  await service.call('pipeline save', { definition: idle })
  const { folder } = project({ 'idle.yaml': idle })
  const options = { cwd: folder, env: { TROUPE_URL: service.url, TROUPE_TOKEN: service.token } }
  for (const args of [['idle', '--wait'], ['idle.yaml']])
    expect(await runCli(['pipeline', 'run', ...args], options)).toMatchObject({ code: 0 })
  expect(await service.call('pipeline runs', { name: 'idle' })).toMatchObject([{ status: 'succeeded' }])
})

test('confines an editor to the files and connections of one project', async () => {
  await using service = await serveInProcess({ apps: ['pipelines'], threads: 1 })
  const url = await api(({ raw }) => [{ ok: raw.headers.authorization === 'Bearer hidden' }])
  await service.call('pipeline project create', { name: 'team' })
  await service.call('connector save', {
    project: 'team',
    name: 'api',
    connector: 'http',
    options: { url, token: 'hidden' },
  })
  const { token } = await service.call('token create', { name: 'editor', role: ['pipeline-editor@team'] })
  const call = (name: string, input = {}) => service.call(name, { project: 'team', ...input }, token)
  const refusal = (name: string, input: object) => call(name, input).catch(({ code }) => code)

  expect(await call('connector list')).toEqual([
    { name: 'api', connector: 'http', options: { url, token: '***' } },
  ])
  expect(await call('connector preview', { source: { connection: 'api' } })).toMatchObject({
    rows: [{ ok: true }],
  })
  const definition =
    'name: p\ntasks: { a: { read: { connection: api } }, b: { inputs: [a], redact: { columns: { ok: hash } } } }'
  await call('pipeline save', { definition })
  expect(await call('pipeline run', { name: 'p', wait: true })).toMatchObject({
    status: 'succeeded',
    rowsRead: 1,
  })
  expect(await refusal('pipeline list', { project: 'default' })).toBe('access-denied')
  expect(await refusal('connector delete', { name: 'api' })).toBe('access-denied')
  expect(await refusal('pipeline upload', { file: 'a', path: '../default/a.csv' })).toBe('path-denied')
  expect(await refusal('connector preview', { source: { path: '../default/a.csv' } })).toBe('path-denied')
  expect(await refusal('connector preview', { source: { connection: 'api', url } })).toBe('option-invalid')
  expect(await refusal('connector preview', { source: { connector: 'http', url } })).toBe('option-invalid')
  expect(await refusal('connector preview', { source: { path: '${env.PATH}.csv' } })).toBe('variable-invalid')
  expect(
    await refusal('pipeline save', { definition: `${idle}\nconnections: { db: { password: x } }` }),
  ).toBe('pipeline-invalid')
})

test('alerts once for a series of failures, for the recovery and for unusual volume', async () => {
  const alerts: string[] = []
  const url = await api(({ body }) => alerts.push(JSON.parse(body).title))
  await using service = await serveInProcess({
    apps: ['pipelines'],
    config: { pipelines: { alerts: [{ type: 'webhook', url }], artifactRuns: 1 } },
  })
  await service.call('pipeline save', {
    definition: 'name: p\nretry: { attemptsMax: 1 }\ntasks: { a: { read: { path: a.csv } } }',
  })
  for (const rows of [0, 0, 100, 104, 98, 101, 99, 102, 3]) {
    if (rows > 0) await service.call('pipeline upload', { file: `n${'\n1'.repeat(rows)}`, path: 'a.csv' })
    await service.call('pipeline run', { name: 'p', wait: true })
  }
  await expect
    .poll(() => alerts, eventually)
    .toEqual([
      'Pipeline default/p failed',
      'Pipeline default/p succeeded again',
      'Pipeline default/p had an unusual run',
    ])
  await expect(service.call('pipeline rows', { name: 'p', task: 'a', run: 3 })).rejects.toThrow('expired')
})

test.skipIf(!hasChromium)(
  'uploads, edits, runs and inspects in a browser',
  { timeout: 900_000 },
  async () => {
    const { folder, path, sql } = project()
    const definition = await writeSalesSample(folder)
    await using service = await serveInProcess({
      apps: ['pipelines'],
      config: { pipelines: { files: folder } },
    })
    await using ui = await openInspector(service, 'connectors')
    const { page } = ui
    const click = (name: string) => page.getByRole('button', { name, exact: true }).click()
    const see = (text: string) => page.getByText(text).first().waitFor()
    async function review(name: string) {
      if (process.env['TROUPE_SCREENSHOTS'])
        await ui.screenshot(join(process.env['TROUPE_SCREENSHOTS'], `${name}.png`))
    }

    for (const [file, value] of [
      ['orders.csv', '2025-03-02'],
      ['shop.sqlite', 'Germany'],
    ] as const) {
      await page.getByLabel('File', { exact: true }).setInputFiles(path(file))
      await click('Upload')
      await see(value)
    }
    await click('Add connection')
    await page.getByLabel('Name', { exact: true }).fill('shop')
    await page.getByLabel('Connector', { exact: true }).selectOption('sqlite')
    await page.getByLabel('path', { exact: true }).fill('shop.sqlite')
    await review('connection')
    await click('Save connection')
    await see('path: shop.sqlite')
    await click('Add connection')
    await page.getByLabel('Name', { exact: true }).fill('shop')
    await page.getByLabel('Connector', { exact: true }).selectOption('sqlite')
    await page.getByLabel('path', { exact: true }).fill('other.sqlite')
    await click('Save connection')
    await see('There is already a connection "shop"')
    await page.keyboard.press('Escape')
    await review('connectors')
    expect.soft(await ui.axe()).toEqual([])

    await ui.goto('pipelines')
    await click('New pipeline')
    await page.getByRole('textbox', { name: 'Definition' }).fill(definition.replace('zip,', 'postcode,'))
    await see('tasks.joined.sql')
    await review('editor')
    await page.getByRole('textbox', { name: 'Definition' }).fill(definition)
    await click('Dry run')
    await see('2025-03-02')
    await click('Save version')
    await click('Run now')
    await see('call [PHONE]')
    await page.getByText('Tasks and their rows').click()
    await page.getByRole('button', { name: /^checked/ }).click()
    await page.getByRole('cell', { name: 'amount is below 0' }).first().waitFor()
    await click('Verify')
    await see('load: equal')
    sql('default/warehouse.sqlite', 'UPDATE sales SET zip = NULL WHERE id = 7')
    await click('Verify')
    await page.getByRole('cell', { name: 'changed', exact: true }).waitFor()
    await review('run')
    expect.soft(await ui.axe()).toEqual([])
    await click('Repair')
    await see('load: repaired')

    for (const [tab, text] of [
      ['History', 'manual'],
      ['Versions', 'name: sales'],
      ['Triggers', 'Create secret'],
    ] as const) {
      await page.getByRole('tab', { name: tab }).click()
      await see(text)
      await review(tab)
    }
    await page.getByRole('link', { name: 'All pipelines' }).click()
    await see('warehouse.sqlite')
    await review('dashboard')
    expect(ui.errors).toEqual([])
  },
)

test('exports a span for a run and for each task', async () => {
  let received = ''
  const otlpEndpoint = await api(({ body }) => ((received += body), ''))
  await using service = await serveInProcess({ apps: ['pipelines'], config: { telemetry: { otlpEndpoint } } })
  await service.call('pipeline save', { definition: idle })
  await service.call('pipeline run', { name: 'idle' })
  for (const name of ['run default/idle', 'task default/idle/a'])
    await expect.poll(() => received, eventually).toContain(name)
})
