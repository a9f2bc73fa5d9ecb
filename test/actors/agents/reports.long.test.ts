// The slower variations of reports: new keys, hidden values and a backup during a run.
import { mkdirSync, writeFileSync } from 'node:fs'
import { afterAll, expect, test, vi } from 'vitest'
import { serveInProcess } from '../../support/serve.ts'
import { restoredCopy } from '../pipelines/restored-copy.ts'
import { finished, run, startModel } from './analyst.ts'

vi.setConfig({ testTimeout: 240_000 })
const model = await startModel()
const service = await serveInProcess({ apps: ['agents'], config: model.config })
afterAll(async () => {
  await service.stop()
  await model[Symbol.asyncDispose]()
})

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

test('a new key rebuilds its target or is refused, and rows without inputs are announced', async () => {
  await upload('sales.csv', 'day,shop,n\n2026-03-15,a,1\n2026-03-16,a,2\n')
  const write = { path: 'keys.duckdb', table: 't', mode: 'upsert', key: ['day'] }
  const first = {
    name: 'keys',
    read: { path: 'sales.csv' },
    sql: 'SELECT day, sum(n) AS n FROM a GROUP BY ALL',
    write,
  }
  await save(first)
  await run(service, 'keys')
  await upload('sales.csv', 'day,shop,n\n2026-03-16,a,2\n2026-03-16,b,4\n')
  const split = (change) => ({
    patch: { tasks: { query: { sql: first.sql.replace('day', 'day, shop') }, load: { write: change } } },
  })
  expect((await generate({ revise: 'keys' }, split({ key: ['day', 'shop'] }))).error).toContain(
    '"shop" of the new key',
  )
  const { id, check, pipeline } = await generate(
    { revise: 'keys', timeZone: 'Asia/Tokyo' },
    split({ mode: 'replace', key: null }),
  )
  expect(check.warnings.join()).toContain('1 stored rows will be lost')
  expect(pipeline.timeZone).toBeUndefined()
  await service.call('pipeline approve', { id })
  await run(service, 'keys')
  await expect(save(first)).rejects.toThrow('copies of one row')
})

test.for([
  { sources: [{ path: 'pay.csv', hide: ['code', 'pay'] }] },
  { sources: [{ path: 'pay.csv', hide: ['its former name'] }] },
  { source: 'pay.csv', explore: false },
  { source: 'pay.csv', explore: false, full: false },
])('hidden values stay out of samples and errors: %j', async (input) => {
  await upload('pay.csv', 'unit,code,pay\nnorth,zebra,731942\n')
  const queries = [
    'SELECT code::INT FROM pay',
    'SELECT pay::TINYINT FROM pay',
    'SELECT upper(code) AS code, pay FROM pay',
  ]
  const { check } = await generate(input, ...queries.map((sql) => ({ sql })))
  expect(check.output.rows).toEqual([{ code: 'ZEBRA', pay: 731942 }])
  expect(JSON.stringify(model.seen)).not.toMatch(/zebra|731942/i)
})

test('a restored pipeline continues at its cursor, even from a backup during its runs', async () => {
  const options = { apps: ['pipelines'], config: { pipelines: { backup: true } } }
  await using original = await serveInProcess(options)
  const target = { path: 'all.duckdb', table: 't' }
  await save(
    { name: 'load', read: { path: 'in*.csv', onlyNew: true }, write: { ...target, mode: 'append' } },
    original,
  )
  for (const id of [1, 2, 3]) {
    await upload(`in${id}.csv`, `id,n\n${id},0\n`, original)
    await (id < 3 ? run(original, 'load') : original.call('pipeline run', { name: 'load' }))
  }
  await using restored = await serveInProcess({ ...options, data: (await restoredCopy(original.data)).data })
  expect(await run(restored, 'load')).toMatchObject({ status: 'succeeded', rowsRead: 0 })
  expect((await restored.call('connector preview', { source: target })).rows.map(({ id }) => id)).toEqual([
    1, 2, 3,
  ])

  const { data } = await restoredCopy(original.data)
  mkdirSync(`${data}/apps/pipelines/files`, { recursive: true })
  writeFileSync(`${data}/apps/pipelines/files/newer.csv`, '')
  await expect(serveInProcess({ ...options, data })).rejects.toThrow('the folder is not empty')
})
