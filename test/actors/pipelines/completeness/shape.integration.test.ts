// A reader never gets a figure from a broken export, nor an old figure with a new date.
import { readFileSync, rmSync, utimesSync } from 'node:fs'
import { startNode } from 'troupe'
import { expect, onTestFinished, test } from 'vitest'
import { unchangedSinceMsOf } from '../../../../actors/pipelines/orchestration/freshness.ts'
import { api, project } from '../fixtures.ts'

/** A pipeline `r` on a node of its own, which reads the files of its project's folder. */
async function report(tasks) {
  const { path, put } = project()
  const config = { pipelines: { files: path('files') } }
  const node = await startNode({ apps: ['pipelines'], data: path('data'), threads: 0, config })
  onTestFinished(() => node.stop())
  const call = (name, input = {}): Promise<any> => node.apps.call(`pipeline ${name}`, input)
  await call('upload', { file: { name: 'readme.txt', text: '-' } })
  const save = (all) =>
    call('save', { definition: JSON.stringify({ name: 'r', retry: { attemptsMax: 1 }, tasks: all }) })
  const at = (name) => path(`files/default/${name}`)
  let isSaved = false
  return {
    call,
    at,
    save,
    put: (name, text) => put(`files/default/${name}`, text),
    async run() {
      if (!isSaved) await save(tasks)
      isSaved = true
      return await call('run', { name: 'r', wait: true })
    },
    accept: ({ number }) => call('rerun', { name: 'r', run: number, accept: true, wait: true }),
    total: () => Number(readFileSync(at('total.csv'), 'utf8').split('\n')[1]),
  }
}

const summing = (read, sql = 'SELECT sum(TRY_CAST(amount AS DOUBLE)) AS total FROM sales', more = {}) => ({
  sales: { read },
  ...more,
  sums: { inputs: ['sales', ...Object.keys(more)], sql },
  load: { inputs: ['sums'], write: { path: 'total.csv' } },
})
const error = 'Ошибка: превышено время ожидания'
const orders = [
  ['shop', 'day', 'amount'],
  ['day', 'amount', 'shop'],
  ['amount', 'shop', 'day'],
]
const kinds = ['one file', 'a pattern', 'a series']

test.for(kinds.map((kind, index) => [kind, orders[index]]))(
  '%s with the columns %j keeps its shape',
  async ([kind, columns]) => {
    const isOne = kind === 'one file'
    const { put, run, accept, total } = await report(
      summing({ path: isOne ? 's_2.csv' : 's_*.csv', ...(kind === 'a series' && { series: true }) }),
    )
    const line = (row) => columns.map((name) => row[name] ?? '').join(';')
    const good = (day) => [7, 700].map((amount) => line({ shop: 'north', day: `2026-03-0${day}`, amount }))
    const save = (day, rows) => put(`s_${day}.csv`, [columns.join(';'), ...rows, ''].join('\n'))
    for (const day of [1, 2]) save(day, good(day))
    await run()
    const expected = total()
    const broken = `${error};;`
    for (const [rows, place] of [
      [[broken], 2],
      [[good(2)[0], broken], 3],
    ]) {
      save(2, rows)
      expect((await run()).fault).toMatchObject({
        code: 'rows-missing',
        message: expect.stringContaining(`s_2.csv, line ${place}`),
      })
      expect(total()).toBe(expected)
    }
    save(2, [
      ...good(2),
      line({ shop: 'south', day: '2026-03-02' }),
      line({ day: '2026-03-02', amount: '-.5' }),
    ])
    expect((await run()).fault).toBeUndefined()
    expect(total()).toBe(expected - 0.5)
    save(2, [...good(2), broken])
    expect((await accept(await run())).status).toBe('succeeded')
    expect((await run()).status).toBe('succeeded')
  },
)

const appended = { path: 'w.db', table: 't', mode: 'append' }
const totalSql = 'SELECT sum(TRY_CAST(amount AS DOUBLE)) AS total FROM sales'

test.for([
  ['appended', undefined, { sql: 'FROM sales' }, [appended]],
  [
    'upserted by a script',
    undefined,
    { javascript: 'const transform = ({ id }) => ({ id })' },
    [{ ...appended, mode: 'upsert', key: ['id'] }],
  ],
  ['appended as a total', 'rows-missing', { sql: totalSql }, [appended]],
  ['also written to a report', 'rows-missing', { sql: 'FROM sales' }, [appended, { path: 'out.csv' }]],
])(
  'records that change a type or lack a field, and are %s, end with the fault %s',
  async ([, code, step, sinks]) => {
    const tasks = {
      sales: { read: { path: 'in.jsonl' } },
      step: { inputs: ['sales'], ...step },
      ...Object.fromEntries(sinks.map((write, index) => [`load${index}`, { inputs: ['step'], write }])),
    }
    for (const amount of ['soon', undefined]) {
      const { put, run } = project({ 'in.jsonl': '{"id":1,"amount":5}\n' })
      expect((await run({ tasks })).fault).toBeUndefined()
      put(
        'in.jsonl',
        [2, 3].map((id) => `${JSON.stringify({ id, amount: id === 2 ? amount : null })}\n`).join(''),
      )
      expect((await run({ tasks })).fault?.code).toBe(code)
    }
  },
)

test('a file at a URL keeps its shape', async () => {
  let body = 'shop,day,amount\nnorth,2026-03-01,7\n'
  const tasks = summing({ connector: 'http-file', url: await api(() => body), format: 'csv' })
  const { run } = project()
  await run({ tasks })
  body += `${error},,\n`
  expect((await run({ tasks })).fault?.code).toBe('rows-missing')
})

test('a join that begins to multiply rows stops once, and a second download counts once or fails', async () => {
  const sql = 'SELECT sum(amount) AS total FROM sales JOIN items USING (item)'
  const { put, at, run, accept, total } = await report(
    summing({ path: 's_*.csv' }, sql, { items: { read: { path: 'items.csv' } } }),
  )
  const items = (more) => put('items.csv', `item,size\nlamp,1\ndesk,2\n${more}`)
  for (const name of ['s_16.csv', 's_16 (1).csv']) put(name, 'item,amount\nlamp,100\ndesk,900\n')
  items('')
  await run()
  expect(total()).toBe(1_000)
  put('s_16 (1).csv', 'item,amount\nlamp,100\ndesk,901\n')
  expect((await run()).fault.code).toBe('value-ambiguous')
  rmSync(at('s_16 (1).csv'))
  items('desk,3\n')
  const stopped = await run()
  expect([stopped.fault.code, total()]).toEqual(['rows-missing', 1_000])
  await accept(stopped)
  for (const more of ['', 'desk,3\n']) {
    items(more)
    expect((await run()).status).toBe('succeeded')
  }
})

test('a reader sees when each source last changed, and a file can have its own encoding', async () => {
  const read = { path: 's_*.csv', series: true, encoding: 'windows-1251' }
  const { put, at, run, save, call, total } = await report(summing(read))
  const monday = new Date('2026-03-02T08:00:00Z')
  put('s_1.csv', Buffer.from('shop,amount\n\xF1\xE5\xE2\xE5\xF0,5\n', 'latin1'))
  utimesSync(at('s_1.csv'), monday, monday)
  expect(unchangedSinceMsOf(await run())).toBeUndefined()
  utimesSync(at('s_1.csv'), new Date(), new Date())
  expect(unchangedSinceMsOf(await run())).toBeDefined()
  const changed = monday.toISOString()
  expect(await call('results')).toMatchObject([
    { run: 2, asOf: changed, sources: [{ name: 'sales', changed }] },
  ])

  put('s_2.csv', 'shop,amount\nюг,7\n')
  const { answers } = (await run()).tasks[0].fault.details
  const { options } = answers.find(({ label }) => label.includes('utf-8'))
  expect(options).toEqual({ encodings: { 's_2.csv': 'utf-8' } })
  await save(summing({ ...read, ...options }))
  expect(unchangedSinceMsOf(await run())).toBeUndefined()
  expect(total()).toBe(12)
  expect((await call('results'))[0].asOf > changed).toBe(true)
})
