// The scope and version of a load, in runs, backfills and verification.
import { expect, test } from 'vitest'
import { inspectLocalPipeline } from '../../../actors/pipelines/local/local-run.ts'
import { project } from './fixtures.ts'

const repair = async (file: string) =>
  (
    await inspectLocalPipeline({ file }, (client) =>
      client.verify({ repair: true, signal: new AbortController().signal }),
    )
  ).sinks[0]?.status

test('repeats a backfill and repairs a day without touching other days', async () => {
  const { run, sql, path } = project({ 'a.csv': 'id,day\n1,2025-01-01\n2,2025-01-02\n3,2025-01-02\n' })
  const backfill = (query: string) =>
    run(
      {
        tasks: {
          a: { read: { path: 'a.csv' } },
          day: { inputs: ['a'], sql: query },
          load: {
            inputs: ['day'],
            write: { path: 'a.db', table: 't', mode: 'replace', scope: { day: '${run.date}' } },
          },
        },
      },
      { backfill: { from: '2025-01-01', to: '2025-01-03' } },
    )
  for (const _ of [1, 2]) await backfill('FROM a WHERE day = ${run.date}')
  sql('a.db', `INSERT INTO t VALUES (9, '2025-01-03')`)
  expect(await repair(path('test.json'))).toBe('repaired')
  expect((await backfill('FROM a')).fault?.message).toContain('outside the scope')
  expect(sql('a.db', 'SELECT id FROM t ORDER BY id')).toEqual([{ id: 1 }, { id: 2 }, { id: 3 }])
})

test('neither a late file nor a repair brings back an older version', async () => {
  const { run, sql, put, path } = project({ 'a.csv': 'id,status,v\n1,shipped,10\n1,new,2\n' })
  const tasks = {
    a: { read: { path: 'a.csv', cursor: 'v', cursorKey: ['id'] } },
    load: { inputs: ['a'], write: { path: 'a.db', table: 't', mode: 'upsert', key: ['id'] } },
  }
  await run({ tasks })
  expect(await repair(path('test.json'))).toBe('equal')
  sql('a.db', `UPDATE t SET status = 'wrong'`)
  expect(await repair(path('test.json'))).toBe('repaired')
  put('a.csv', 'id,status,v\n1,paid,9\n')
  expect((await run({ tasks })).warnings).toContainEqual(expect.stringContaining('a higher "v"'))
  expect(await repair(path('test.json'))).toBe('equal')
  expect(sql('a.db', 'SELECT status FROM t')).toEqual([{ status: 'shipped' }])
})

test('a repair does not add the children of an outdated parent', async () => {
  const { run, sql, put, path } = project({ 'a.csv': 'id,sku,v\n1,pen,2\n' })
  const write = { path: 'a.db', table: 't', mode: 'upsert', key: ['id', 'sku'], parent: ['id'], version: 'v' }
  await run({ tasks: { a: { read: { path: 'a.csv' } }, load: { inputs: ['a'], write } } })
  put('a.csv', 'id,sku,v\n1,ink,1\n')
  expect(await repair(path('test.json'))).toBe('equal')
  expect(sql('a.db', 'SELECT sku FROM t')).toEqual([{ sku: 'pen' }])
})
