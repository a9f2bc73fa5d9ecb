// What keeps a report right after its first day: sheets, time zones, alerts, hidden values and backups.
import { readFileSync, rmSync } from 'node:fs'
import { unzipSync, zipSync } from 'fflate'
import { afterAll, expect, test, vi } from 'vitest'
import writeWorkbook from 'write-excel-file/node'
import { serveInProcess } from '../../support/serve.ts'
import { finished, run, startModel } from './analyst.ts'

vi.setConfig({ testTimeout: 240_000 })
const model = await startModel()
const service = await serveInProcess({ apps: ['agents'], config: model.config })
afterAll(async () => {
  await service.stop()
  await model[Symbol.asyncDispose]()
})

const file = (name) => `${service.data}/apps/pipelines/files/default/${name}`
const upload = (name, content, on = service) =>
  on.call('pipeline upload', { file: { name, base64: Buffer.from(content).toString('base64') } })
function save({ read, sql = 'FROM a', write, ...rest }, on = service) {
  const tasks = { a: { read }, query: { inputs: ['a'], sql }, load: { inputs: ['query'], write } }
  return on.call('pipeline save', { definition: JSON.stringify({ ...rest, tasks }) })
}
async function generate(input, ...answers) {
  model.answers(...answers)
  return finished(service, await service.call('agents start', { request: 'A report', ...input }))
}

test('each sheet is a table, and the request answers its question', async () => {
  const sheets = {
    Заказы: [
      ['Товар', 'Штук'],
      ['Чай', 2],
      ['Кофе', 3],
      ['Итого', 5],
    ],
    Цены: [
      ['Товар', 'Цена'],
      ['Чай', 100],
      ['Кофе', 500],
    ],
  }
  const book = await writeWorkbook(
    Object.entries(sheets).map(([sheet, data]) => ({ sheet, data })),
  ).toBuffer()
  const { 'xl/sharedStrings.xml': strings, ...parts } = unzipSync(book)
  await upload('shop.xlsx', zipSync({ ...parts, 'xl/SharedStrings.xml': strings }))
  const sql = 'SELECT count(*) AS n, sum(Штук * Цена) AS total FROM Заказы LEFT JOIN Цены USING (Товар)'
  expect((await generate({ source: 'shop.xlsx' }, { sql })).error).toMatch(/Итого.*Add to the request/)
  const { check } = await generate({ source: 'shop.xlsx' }, { sql, answers: { Заказы: { footerRows: 1 } } })
  expect(check.output.rows).toEqual([{ n: 2, total: 1700 }])
})

test.for([
  [undefined, '2026-02-28T22:30:00Z,2026-02-28'],
  ['Asia/Vladivostok', '2026-03-01T08:30:00+10:00,2026-03-01'],
  ['Asia/Kolkata', '2026-03-01T04:00:00+05:30,2026-03-01'],
])('SQL and exports use the time zone %s', async ([timeZone, line]) => {
  await upload('times.csv', 'id,t\n1,2026-03-01T08:30:00+10:00\n')
  await save({
    name: 'zone',
    timeZone,
    read: { path: 'times.csv' },
    sql: 'SELECT t, t::DATE AS day FROM a',
    write: { path: 'zone.csv' },
  })
  await run(service, 'zone')
  expect(readFileSync(file('zone.csv'), 'utf8')).toBe(`t,day\n${line}\n`)
})

test.for(['duckdb', 'sqlite'])(
  'a run alerts of unread files, no written rows and a vanished %s target',
  async (name) => {
    const anomalies = async () => (await run(service, name)).anomalies
    await upload(`${name}_01.csv`, 'id,state\n1,paid\n')
    await save({
      name,
      read: { path: `${name}_01.csv` },
      sql: "FROM a WHERE state = 'paid'",
      write: { path: `t.${name}`, table: 't', mode: 'append' },
    })
    expect([await anomalies(), await anomalies()]).toEqual([[], []])
    rmSync(file(`t.${name}`))
    expect(await anomalies()).toEqual([expect.stringContaining('had vanished')])
    await upload(`${name}_01.csv`, 'id,state\n1,PAID\n')
    expect(await anomalies()).toEqual([expect.stringContaining('wrote none')])
    await upload(`${name}_02.csv`, 'id,state\n2,paid\n')
    expect((await anomalies())[0]).toContain(`${name}_02.csv`)
  },
)

test('a deployed pattern keeps its result, and warns at every run', async () => {
  for (const [index, text] of ['id,n\n1,5\n', 'id,n\n1,5\n', 'id,m\n2,7\n'].entries())
    await upload(`old${index}.csv`, text)
  await save({
    name: 'old',
    read: { path: 'old*.csv' },
    sql: 'SELECT sum(n) AS n FROM a',
    write: { path: 'sum.csv' },
  })
  await run(service, 'old')
  expect((await run(service, 'old')).warnings.join()).toMatch(/counted twice.*old2.csv has no column "n"/)
  expect(readFileSync(file('sum.csv'), 'utf8')).toBe('n\n10\n')
})

test('a series reads like its single files, whatever their conventions', async () => {
  const bodies = ['2026-03-13;1,50\n', '14.03.2026;2.25', '2026-03-15;3\r\n', '', '2026-03-16;1 000,75\n']
  for (const [index, body] of bodies.entries()) {
    await upload(`mixed${index}.csv`, `day;n\n${body}`)
    const rows = async (series) =>
      (await service.call('connector preview', { source: { path: 'mixed*.csv', series } })).rows
    expect(await rows(true)).toEqual(await rows(false))
  }
})

test.for([
  ['tools param requires --jinja flag', ({ tools }) => tools?.length > 0, 500],
  ['m does not support tools', ({ tools }) => tools?.length > 0],
  [
    'the request exceeds the available context size',
    (body) => JSON.stringify(body).includes('Column profiles'),
  ],
])('generation goes on without exploring after "%s"', async ([message, isRefused, status]) => {
  await using local = await startModel((body) => isRefused(body) && message, status)
  await using own = await serveInProcess({ apps: ['agents'], config: local.config })
  await upload('few.csv', 'id,n\n1,2\n', own)
  local.answers({ sql: 'SELECT n FROM few' })
  const { error, check } = await finished(
    own,
    await own.call('agents start', { request: 'All', source: 'few.csv' }),
  )
  expect(error).toBeUndefined()
  expect(check.warnings[0]).toMatch(new RegExp(`without exploring.*${message}`))
})

test('a series has its file names, which a repair hides while it shows the hint', async () => {
  await upload('visit_zebra.csv', 'id,n\n1,2\n')
  const source = { path: 'visit_*.csv', series: true }
  const answer = { sql: 'FROM visit' }
  const { id, check } = await generate({ sources: [{ ...source, hide: ['_file'] }], name: 'visits' }, answer)
  expect(check.output.rows).toEqual([{ id: 1, n: 2, _file: 'visit_zebra.csv' }])
  expect(JSON.stringify(model.seen)).not.toContain('zebra')
  await service.call('pipeline approve', { id })
  await upload('visit_zorro.csv', 'id,m\n2,3\n')
  const { number } = await run(service, 'visits')
  await generate(
    { revise: 'visits', repair: number },
    { patch: { tasks: { visit: { read: { rename: { m: 'n' } } } } } },
  )
  expect(JSON.stringify(model.seen)).not.toMatch(/zebra|zorro/)
  expect(JSON.stringify(model.seen)).toContain('drift: warn')
})
