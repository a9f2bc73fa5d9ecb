// Variations of generated definitions: masked values, refused patches and harmful revisions.
import { afterAll, expect, test } from 'vitest'
import { serveInProcess } from '../../support/serve.ts'
import { files, finished, report, request, run, startModel } from './analyst.ts'

const model = await startModel()
const service = await serveInProcess({ apps: ['agents'], config: model.config })
for (const [name, text] of Object.entries(files))
  await service.call('pipeline upload', { file: { name, text } })
afterAll(async () => {
  await service.stop()
  await model[Symbol.asyncDispose]()
})

async function generate(input, ...replies) {
  model.answers(...replies)
  const sources = (input.revise ?? input.draft) ? [] : Object.keys(files)
  return finished(service, await service.call('agents start', { request, with: sources, ...input }))
}

test.for([
  [{ sql: `SELECT город, split_part(адрес, ' ', 1) AS a FROM клиенты` }, /Тверь.{9,12}REDACTED/],
  [
    {
      sql: 'SELECT адрес FROM клиенты',
      javascript: 'function transform(r) { return { a: r.адрес.slice(0, 7) } }',
    },
    /REDACTED/,
  ],
  [
    { sql: 'SELECT адрес FROM клиенты', javascript: 'function transform(r) { throw Error(r.адрес) }' },
    /xxxxxxxx \d/,
  ],
  [{ sql: 'SELECT lower(адрес)::INT FROM клиенты' }, /Could not convert string 'xxxxxxxx 9'/],
  [{ sql: 'SELECT город::INT FROM клиенты' }, /Could not convert string 'Тверь'/],
  [{ sql: 'SELECT адрес[:7] AS a, адрес[-1]::INT AS b FROM клиенты' }, /2 rows, hidden/],
])('hides only what depends on personal data in %j', async ([reply, shown]) => {
  await generate({}, reply)
  expect(JSON.stringify(model.seen)).toMatch(shown)
  expect(JSON.stringify(model.seen)).not.toMatch(/Тестова/i)
})

test('masks the error of a repair, and a column of names that starts with empty rows', async () => {
  await service.call('pipeline upload', {
    file: { name: 'late.csv', text: `id,who\n${'1,\n'.repeat(300)}2,Шпак А.\n` },
  })
  const tasks = {
    late: { read: { path: 'late.csv' } },
    q: { inputs: ['late'], sql: 'SELECT lower(who)::INT FROM late' },
  }
  await service.call('pipeline save', { definition: JSON.stringify({ name: 'late', tasks }) })
  await run(service, 'late')
  await generate(
    { revise: 'late', repair: 1 },
    { patch: { tasks: { q: { sql: 'FROM late WHERE id = 2' } } } },
  )
  expect(JSON.stringify(model.seen)).toContain("convert string 'xxxx x.'")
  expect(JSON.stringify(model.seen)).not.toMatch(/шпак/i)
})

test.for([
  [{ tasks: { c: { read: { path: 'клиенты.csv' } } } }, 'has not chosen'],
  [{ tasks: { b: { write: { path: 'товары.csv' } } } }, 'has not chosen'],
  [{ params: { file: 'клиенты' } }, 'has not chosen'],
  [{ name: 'other' }, 'cannot change'],
  [{ tasks: { a: 1 } }, 'must be an object'],
  [{ schedule: { cron: 'soon' } }, 'schedule'],
])('refuses the patch %j', async ([patch, error]) => {
  const tasks = {
    a: { read: { path: '${params.file}.csv' } },
    b: { inputs: ['a'], write: { path: 'o.csv' } },
  }
  await service.call('pipeline save', {
    definition: JSON.stringify({ name: 'copy', params: { file: 'товары' }, tasks }),
  })
  expect((await generate({ revise: 'copy', explore: false }, { patch })).error).toContain(error)
})

test('warns before a renamed column or a reset damages an appended table', async () => {
  const { id, pipeline } = await generate({ name: 'renamed' }, report)
  expect(pipeline.tasks.query.inputs).toEqual(['read_zakazy', 'read_klienty', 'read_tovary'])
  await service.call('pipeline approve', { id })
  await run(service, 'renamed')
  const sql = pipeline.tasks.query.sql.replace('город', 'город AS место')
  const { check } = await generate({ revise: 'renamed' }, { patch: { tasks: { query: { sql } } } })
  expect(check.warnings.join()).toMatch(/no values for "место".*no column "город".*Empty the target/)
  expect((await service.call('pipeline reset', { name: 'renamed' })).warnings.join()).toContain(
    'repeats rows',
  )
})
