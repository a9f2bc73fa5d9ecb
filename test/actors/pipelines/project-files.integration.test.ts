// A project's files, the download of results, and the recipients of alerts.
import { spawn } from 'node:child_process'
import { expect, test } from 'vitest'
import { freePort, pythonBin } from '../../support/programs.ts'
import { acceptsConnections } from '../../support/readiness.ts'
import { serveInProcess } from '../../support/serve.ts'
import { eventually } from './fixtures.ts'

const url = '/files/pipelines/default'
const python = pythonBin('aiosmtpd')

test('publishes only complete files, and only for editors', async () => {
  await using service = await serveInProcess({ apps: ['pipelines'] })
  const put = async (query, body) =>
    (await service.fetch(`${url}?${query}`, { method: 'PUT', body: Buffer.from(body) })).status
  const paths = async () => (await service.call('pipeline file list', {})).files.map(({ path }) => path)
  const parts = 'path=а/б.csv&upload=1&size=4'
  expect([await put(parts, 'ab'), await put(parts, 'ab'), await paths()]).toEqual([202, 202, []])
  expect([await put(`${parts}&offset=3`, 'd'), await put(`${parts}&offset=2`, 'cde')]).toEqual([400, 400])
  expect([await put(`${parts}&offset=2`, 'cd'), await paths()]).toEqual([201, ['а/б.csv']])
  expect([await put('path=../x.csv', 'a'), await put('path=а', 'a'), await put('', 'a')]).toEqual([
    403, 400, 400,
  ])
  expect([await put('path=a.duckdb.lock', 'a'), await paths()]).toEqual([201, ['а/б.csv']])
  const refused = await service.fetch(`${url}?path=а`, { method: 'PUT', body: Buffer.from('a') })
  expect((await refused.json()).error.message).toBe('Cannot store "а": a folder has this name')

  for (const body of [new FormData(), new URLSearchParams('a=1'), '{"text":"a"}'])
    expect((await service.fetch(`${url}?path=form.csv`, { method: 'PUT', body })).status).toBe(415)

  const user = { name: 'ada', password: crypto.randomUUID() }
  await service.call('user create', { ...user, role: ['pipeline-viewer'] })
  const headers = { authorization: `Bearer ${(await service.call('login', user)).token}` }
  for (const [method, rest] of [
    ['GET', '?path=а/б.csv'],
    ['PUT', '?path=а/б.csv'],
    ['GET', '/result?name=p&task=a'],
  ])
    expect((await fetch(service.url + url + rest, { method, headers })).status).toBe(403)

  expect(await (await service.fetch(`${url}?path=а/б.csv`)).text()).toBe('abcd')
  await service.fetch('/api/v1/pipeline-projects/default/files?path=а/б.csv', { method: 'DELETE' })
  expect((await service.fetch(`${url}?path=а/б.csv`)).status).toBe(404)
})

test('writes CSV for an Excel with decimal commas', async () => {
  await using service = await serveInProcess({ apps: ['pipelines'] })
  const tasks = { a: { sql: `SELECT -1.5 AS сумма, '=1+1' AS "=a", 'я; 1.5' AS b` } }
  await service.call('pipeline save', { definition: JSON.stringify({ name: 'p', tasks }) })
  await service.call('pipeline run', { name: 'p' })
  await service.call('pipeline status', { name: 'p', wait: true })
  const response = await service.fetch(`${url}/result?name=p&task=a&decimal=,`)
  expect(Buffer.from(await response.arrayBuffer()).toString()).toBe(
    `\uFEFFсумма;'=a;b\n-1,5;'=1+1;"я; 1.5"\n`,
  )
})

test.skipIf(python === undefined)('mails the chosen recipients a link to the failed run', async () => {
  const port = await freePort()
  using server = spawn(`${python}/python`, ['-u', '-m', 'aiosmtpd', '-n', '-l', `127.0.0.1:${port}`])
  let output = ''
  server.stdout.on('data', (chunk) => (output += chunk))
  await expect.poll(() => acceptsConnections(port), eventually).not.toBe(false)
  const alerts = [
    { type: 'smtp', url: `smtp://127.0.0.1:${port}`, from: 'a@example.com', to: 'ops@example.com' },
  ]
  await using service = await serveInProcess({ apps: ['pipelines'], config: { pipelines: { alerts } } })
  await service.call('pipeline save', {
    definition: 'name: p\nretry: { attemptsMax: 1 }\ntasks: { a: { read: { path: a.csv } } }',
  })
  const notify = (address) =>
    service.call('pipeline notify', { name: 'p', to: [address], origin: service.url })
  await expect(notify('ada')).rejects.toThrow('not an email address')
  await notify('ada@example.com')
  await service.call('pipeline run', { name: 'p' })
  await expect.poll(() => output.match(/^To: \w+/gm)?.toSorted(), eventually).toEqual(['To: ada', 'To: ops'])
  expect(output.replaceAll('=\n', '').replaceAll('=3D', '=')).toContain(
    `${service.url}/#/pipelines?project=default&name=p&run=1`,
  )
})
