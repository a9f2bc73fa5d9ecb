// A run is compared with earlier runs, so that a source's bad day does not destroy the result.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { startNode } from 'troupe'
import { expect, onTestFinished, test, vi } from 'vitest'
import { runExternalTask } from '../../../../actors/pipelines/local/external-task.ts'
import { api, eventually, project } from '../fixtures.ts'

const copy = (read, write, sink = {}) => ({ tasks: { a: { read }, load: { inputs: ['a'], write, ...sink } } })
const table = { path: 'out.sqlite', table: 't', mode: 'replace' }
const csv = { path: 'in.csv' }

test.for([table, { path: 'out.csv' }])('an empty source does not empty %j', async (write) => {
  const { run, put, read } = project({ 'in.csv': 'id\n1\n2\n' })
  await run(copy(csv, write))
  put('in.csv', 'id\n')
  expect((await run(copy(csv, write))).fault?.code).toBe('rows-missing')
  expect((await read({ ...write, mode: undefined })).rows).toHaveLength(2)
  expect(await run(copy(csv, write, { allowEmpty: true }))).toMatchObject({
    status: 'succeeded',
    warnings: [],
  })
  expect((await read({ ...write, mode: undefined })).rows).toEqual([])
})

test('an append, an increment and a new target may be empty', async () => {
  const { run, put } = project({ 'in.csv': 'id\n1\n' })
  const tasks = {
    ...copy(csv, { ...table, mode: 'append' }).tasks,
    each: { inputs: ['a'], write: { path: 'out-${run.id}.csv' } },
    fresh: { read: { ...csv, cursor: 'id' } },
    latest: { inputs: ['fresh'], write: { path: 'latest-${run.id}.sqlite', table: 't', mode: 'replace' } },
  }
  await run({ tasks })
  put('in.csv', 'id\n')
  expect((await run({ tasks })).status).toBe('succeeded')
})

test.for([{}, { types: { price: 'BIGINT' } }])('an error reply keeps the table, with %j', async (options) => {
  let body: unknown = { data: [{ id: 1, price: 2 }] }
  const pipeline = copy({ connector: 'http', url: await api(() => body), ...options }, table)
  const { run, sql } = project()
  await run(pipeline)
  body = { error: 'quota exceeded' }
  expect((await run(pipeline)).fault?.message).toContain('1 row with none of the columns')
  expect(sql('out.sqlite', 'SELECT * FROM t')).toEqual([{ id: 1, price: 2 }])
  body = { data: [{ id: 1, note: 'new' }] }
  expect((await run(pipeline)).status).toBe('succeeded')
})

test('an emptied source keeps a result that would still have rows', async () => {
  const { run, put, sql } = project({ 'a.csv': 'land,n\nPeru,1\n', 'b.csv': 'land,m\nPeru,2\n' })
  const tasks = {
    a: { read: { path: 'a.csv' } },
    b: { read: { path: 'b.csv' } },
    query: { inputs: ['a', 'b'], sql: 'FROM a LEFT JOIN b USING (land)' },
    load: { inputs: ['query'], write: table },
  }
  await run({ tasks })
  put('b.csv', 'land,m\n')
  expect((await run({ tasks })).fault?.message).toBe('load: The source "b" had rows, and now has none')
  expect(sql('out.sqlite', 'SELECT m FROM t')).toEqual([{ m: 2 }])
  expect((await run({ tasks: { ...tasks, b: { ...tasks.b, allowEmpty: true } } })).status).toBe('succeeded')
  expect((await run({ tasks })).status).toBe('succeeded')
})

test('an error of one line is not taken for the header of a file at a URL', async () => {
  let body = 'id,price\n1,2\n'
  await using server = createServer((_, response) => response.end(body)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${server.address().port}/prices`
  const pipeline = copy({ connector: 'http-file', url, format: 'csv' }, table)
  const { run } = project()
  await run(pipeline)
  body = '{"error":"quota exceeded"}'
  expect((await run(pipeline)).fault?.message).toMatch(/^a: The source returned none of the columns/)
})

test.for(['JOIN', 'LEFT JOIN'])('a %s warns when it does worse than before', async (join) => {
  const { run, put } = project({
    'a.csv': 'land,n\nPeru,1\nPeru,2\nChad,3\nMu,4\n',
    'b.csv': 'land,m\nPeru,1\nChad,2\n',
  })
  const tasks = {
    a: { read: { path: 'a.csv' } },
    b: { read: { path: 'b.csv' } },
    query: { inputs: ['a', 'b'], sql: `FROM a ${join} b USING (land)` },
  }
  await run({ tasks })
  expect((await run({ tasks })).warnings).toEqual([])
  put('b.csv', 'land,m\nPeru,1\nTchad,2\n')
  const worse = [
    'query: The join of "a" with "b" finds no match for 2 of the 4 rows of "a"; in the last run it was 1',
  ]
  expect(await run({ tasks })).toMatchObject({ warnings: worse, anomalies: worse })
  put('b.csv', 'land,m\nPeru,1\nPeru,3\nChad,2\n')
  expect((await run({ tasks })).fault).toMatchObject({
    code: 'rows-missing',
    message: expect.stringContaining('multiplies rows'),
  })
})

test('a refused run alerts with its cause, reads again in a rerun, and can be accepted once', async () => {
  const alerts: string[] = []
  const url = await api(({ body }) => alerts.push(body))
  const { path } = project()
  const config = { pipelines: { files: path('files'), alerts: [{ type: 'webhook', url }] } }
  const node = await startNode({ apps: ['pipelines'], data: path('data'), threads: 0, config })
  onTestFinished(() => node.stop())
  const call = (name, input): Promise<any> => node.apps.call(`pipeline ${name}`, input)
  const upload = (text) => call('upload', { file: { name: 'in.csv', text } })
  const start = (verb, input = {}) => call(verb, { name: 'r', wait: true, ...input })
  const result = () => readFileSync(path('files/default/out.csv'), 'utf8').trim().split(/\s+/)
  await upload('id\n1\n')
  await call('save', { definition: JSON.stringify({ name: 'r', ...copy(csv, { path: 'out.csv' }) }) })
  await start('run')
  await upload('id\n')
  expect((await start('run')).status).toBe('failed')
  await vi.waitFor(() => expect(alerts.join()).toContain('The target had rows'), eventually)
  await upload('id\n2\n')
  await start('rerun', { run: 2 })
  expect(result()).toEqual(['id', '2'])
  await upload('id\n')
  await start('run')
  expect((await start('rerun', { run: 3, accept: true })).status).toBe('succeeded')
  expect(result()).toEqual(['id'])
  await upload('id\n3\n')
  await start('run')
  await upload('id\n')
  expect((await start('run')).status).toBe('failed')
  await upload('id\n4\n')
  await start('run')
  await expect(start('rerun', { run: 5, accept: true })).rejects.toThrow('Run 6 has a newer result')
})

test('the tasks of an outside scheduler compare their runs', async () => {
  const tasks = {
    ...copy(csv, { path: 'out.csv' }).tasks,
    fresh: { read: { ...csv, cursor: 'id' } },
    latest: { inputs: ['fresh'], write: { path: 'latest-${run.id}.csv' } },
  }
  const { path, put } = project({ 'in.csv': 'id\n1\n', 'p.json': JSON.stringify({ name: 'p', tasks }) })
  const lines: string[] = []
  async function play(run: string, accept = false) {
    for (const task of [...Object.keys(tasks), '_commit']) {
      const request = { file: path('p.json'), task, run, time: '2030-01-01', accept }
      await runExternalTask(request, new AbortController().signal, (line) => lines.push(line))
    }
    return readFileSync(path('out.csv'), 'utf8').trim().split(/\s+/)
  }
  await play('1')
  expect(await play('2')).toEqual(['id', '1'])
  put('in.csv', 'id\n')
  await expect(play('3')).rejects.toMatchObject({ code: 'rows-missing' })
  expect(readFileSync(path('out.csv'), 'utf8')).toContain('1')
  expect(await play('3', true)).toEqual(['id'])
  expect(lines.join()).toContain('The target had rows')
})
