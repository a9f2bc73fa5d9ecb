// Incremental sources deliver each row once.
import { hash } from 'node:crypto'
import { utimesSync } from 'node:fs'
import { expect, test } from 'vitest'
import { api, project } from './fixtures.ts'

test.each([
  [0, true],
  [5, false],
])(
  'delivers ties, equal rows, nulls and rows that are %i late exactly once, with cursorCheck %s',
  async (cursorLookBack, cursorCheck) => {
    const { read, sql } = project()
    let seed = 7
    const random = (bound: number) => (seed = (seed * 48_271) % 2_147_483_647) % bound
    sql('a.db', 'CREATE TABLE t (n INTEGER, at TIMESTAMP)')
    const delivered: string[] = []
    let checkpoint
    let now = 10
    for (let run = 0; run < 8; run++) {
      const values = Array.from({ length: [2, 0, 150, 3][run % 4]! }, () => {
        if (random(90) === 0) now++
        return `(${random(3)}, ${random(20) === 0 ? 'NULL' : `datetime(${now - random(cursorLookBack + 1)}, 'unixepoch')`})`
      })
      if (values.length > 0) sql('a.db', `INSERT INTO t VALUES ${values.join()}`)
      const source = { path: 'a.db', table: 't', cursor: 'at', cursorLookBack, cursorCheck }
      // The result of a failed run is discarded.
      if (run % 3 === 0) await read(source, { checkpoint })
      const result = await read(source, { checkpoint })
      checkpoint = result.checkpoint
      delivered.push(...result.rows.map(({ n, at }) => `${n} ${at}`))
    }
    expect(delivered.toSorted()).toEqual(
      sql('a.db', 'SELECT * FROM t')
        .map(({ n, at }) => `${n} ${at}`)
        .toSorted(),
    )
  },
)

test('does not repeat a row whose file gets other types, or whose key is the cursor', async () => {
  const { read, put, sql } = project({ 'a.csv': 'id,x\n1,10' })
  const file = { path: 'a.csv', cursor: 'id' }
  const { checkpoint } = await read(file)
  put('a.csv', 'id,x,y\n1,10,a\n2,1.5,b')
  expect((await read(file, { checkpoint })).rows).toEqual([{ id: 2, x: 1.5, y: 'b' }])
  sql('a.db', 'CREATE TABLE t (id INTEGER PRIMARY KEY, x)')
  sql('a.db', 'INSERT INTO t VALUES (1, 1)')
  const table = { path: 'a.db', table: 't', cursor: 'id' }
  const first = await read(table)
  sql('a.db', 'UPDATE t SET x = 2')
  expect((await read(table, first)).rows).toEqual([])
})

test('continues at a checkpoint of the first format', async () => {
  const { read, put } = project({ 'a.csv': 'id,x\n1,a\n2,b' })
  const column = { name: 'id', type: 'BIGINT' }
  const checkpoint = {
    source: '["csv",null,null,null,"id"]',
    columns: [column, { name: 'x', type: 'VARCHAR' }],
    cursor: { column, value: '2' },
  }
  const first = await read({ path: 'a.csv', cursor: 'id' }, { checkpoint })
  put('a.csv', 'id,x\n1,a\n2,b\n2,c')
  const second = await read({ path: 'a.csv', cursor: 'id' }, first)
  expect([first.rows, second.rows]).toEqual([[], [{ id: 2, x: 'c' }]])
})

test('keeps a cursor for each parameter value, but not for each run', async () => {
  const { run, sql } = project({ 'eu1.csv': 'id\n5', 'us2.csv': 'id\n1', 'eu3.csv': 'id\n5\n6' })
  const tasks = {
    a: { read: { path: '${params.region}${run.id}.csv', cursor: 'id' } },
    b: { inputs: ['a'], write: { path: 'out.db', table: 't', mode: 'append' } },
  }
  const warnings = []
  for (const region of ['eu', 'us', 'eu'])
    warnings.push((await run({ params: { region: '' }, tasks }, { params: { region } })).warnings)
  expect(sql('out.db', 'SELECT group_concat(id) AS ids FROM t')).toEqual([{ ids: '5,1,6' }])
  expect(warnings).toEqual([[], [expect.stringContaining('from its start')], []])
})

test('reads only new files, even one with an old date', async () => {
  const { read, put, path } = project({ 'b.csv': 'id\n1' })
  const source = { path: '*.csv', onlyNew: true }
  const first = await read(source)
  put('a.csv', 'id\n2')
  utimesSync(path('a.csv'), 1, 1)
  const second = await read(source, first)
  const third = await read(source, second)
  expect([first.rows, second.rows, third.rows]).toEqual([[{ id: 1 }], [{ id: 2 }], []])
})

test('does not empty a SQLite table through a foreign key', async () => {
  const { write, sql } = project()
  sql('a.db', 'CREATE TABLE parent (id INTEGER PRIMARY KEY)')
  sql('a.db', 'CREATE TABLE child (id REFERENCES parent ON DELETE CASCADE)')
  const replace = () => write({ path: 'a.db', table: 'parent', mode: 'replace' }, [{ id: 1 }])
  await replace()
  sql('a.db', 'INSERT INTO child VALUES (1)')
  await expect(replace()).rejects.toThrow('"child"')
  expect(sql('a.db', 'SELECT * FROM child')).toHaveLength(1)
})

test('by default delivers a late row, but not an old one that has changed or returned', async () => {
  const { read, put } = project({ 'a.csv': 'id,x\n1,a\n3,c\n4,d' })
  const source = { path: 'a.csv', cursor: 'id' }
  const first = await read(source)
  put('a.csv', 'id,x\n1,changed\n2,late\n4,d')
  const second = await read(source, first)
  put('a.csv', 'id,x\n1,a\n2,late\n3,c\n5,e')
  const third = await read(source, second)
  expect([second.rows, third.rows]).toEqual([[{ id: 2, x: 'late' }], [{ id: 5, x: 'e' }]])
})

test.each([
  ['a number', 'id INTEGER PRIMARY KEY, at INTEGER', (n: number) => String(n * 50_000), {}],
  ['a date', 'id INTEGER PRIMARY KEY, at DATE', (n: number) => `date(${n} * 20000, 'unixepoch')`, {}],
  ['a text', 'id INTEGER PRIMARY KEY, at TEXT', (n: number) => `'k${n}'`, {}],
  [
    'a cursorKey',
    'id INTEGER, at INTEGER',
    (n: number) => String(n),
    { cursorKey: ['id'], cursorLookBack: 1 },
  ],
])(
  'delivers each version of a row once, however late, among updates and deletes, with %s',
  async (_, columns, valueOf, options) => {
    const { read, sql } = project()
    let seed = Number(process.env['TEST_SEED'] ?? 3)
    const random = (bound: number) => (seed = (seed * 48_271) % 2_147_483_647) % bound
    sql('a.db', `CREATE TABLE t (${columns}, note TEXT DEFAULT 'x')`)
    const versions = (rows: any[]) => rows.map(({ id, at }) => `${id} ${at}`).toSorted()
    const delivered = new Set<string>()
    let checkpoint
    let id = 0
    for (let now = 100; now < 170; now += 10) {
      const values = Array.from(
        { length: now === 110 ? 120 : 3 },
        () => `(${++id}, ${valueOf(now - random(5))})`,
      )
      if (now === 120) values.push(`(${++id}, ${valueOf(9_000_000)})`)
      sql('a.db', `INSERT INTO t (id, at) VALUES ${values.join()}`)
      // A late row takes the value of a deleted one, so neither a count nor a sum shows it.
      sql('a.db', `UPDATE t SET id = ${++id} WHERE id = ${1 + random(id - 1)}`)
      sql('a.db', `UPDATE t SET at = ${valueOf(now)} WHERE id = ${1 + random(id)}`)
      if (random(2) === 0) sql('a.db', `INSERT INTO t (id, at) VALUES (${++id}, ${valueOf(random(now))})`)
      else sql('a.db', `DELETE FROM t WHERE id = ${1 + random(id)}`)
      const result = await read({ path: 'a.db', table: 't', cursor: 'at', ...options }, { checkpoint })
      checkpoint = result.checkpoint
      const expected = versions(sql('a.db', 'SELECT * FROM t')).filter((each) => !delivered.has(each))
      expect({ rows: versions(result.rows), logs: result.logs }).toEqual({ rows: expected, logs: [] })
      for (const each of expected) delivered.add(each)
    }
  },
)

test('delivers a backdated row of a file, and reports once a row that may have changed', async () => {
  const { read, put } = project({ 'a.csv': 'day,x\n2024-01-01,a\n2024-03-01,b' })
  const source = { path: 'a.csv', cursor: 'day' }
  const first = await read(source)
  put('a.csv', 'day,x\n2024-01-01,other\n2024-02-01,late\n2024-03-01,b')
  const second = await read(source, first)
  expect(second).toMatchObject({ rows: [{ x: 'late' }], logs: [expect.stringContaining('1 row differs')] })
  expect(await read(source, second)).toMatchObject({ rows: [], logs: [] })
})

test('delivers rows that reuse the keys of a table that was emptied', async () => {
  const { read, sql } = project()
  const source = { path: 'a.db', table: 't', cursor: 'id' }
  sql('a.db', 'CREATE TABLE t (id INTEGER PRIMARY KEY, x)')
  sql('a.db', `INSERT INTO t (x) VALUES ('a'), ('b')`)
  const first = await read(source)
  sql('a.db', 'DELETE FROM t')
  const second = await read(source, first)
  sql('a.db', `INSERT INTO t (x) VALUES ('c')`)
  expect((await read(source, second)).rows).toEqual([{ id: 1, x: 'c' }])
})

test('follows an API that filters by the cursor beyond one very high number', async () => {
  const ids = [...Array.from({ length: 150 }, (_, index) => index * 1000), 9e15]
  const starts: number[] = []
  const url = await api(({ url: { searchParams } }) => {
    starts.push(Number(searchParams.get('since')))
    return ids.filter((id) => id >= starts.at(-1)!).map((id) => ({ id }))
  })
  const { read } = project()
  const source = { connector: 'http', url, cursor: 'id', cursorParam: 'since' }
  let result = await read(source)
  for (const id of [150_000, 151_000]) {
    ids.push(id)
    result = await read(source, result)
    expect(result.rows).toEqual([{ id }])
  }
  expect(starts).toEqual([0, 51_000, 52_000])
})

test('continues at a checkpoint of the second format, and then finds rows below its window', async () => {
  const { read, put } = project({ 'a.csv': 'id,x\n1,a\n5,b\n5,c' })
  const column = { name: 'id', type: 'BIGINT' }
  const seen = { columns: ['id', 'x'], hashes: [hash('md5', '["5","b"]').slice(0, 20)] }
  const checkpoint = { source: '["csv",null,null,null,"id"]', cursor: { column, value: '5' }, seen }
  const first = await read({ path: 'a.csv', cursor: 'id' }, { checkpoint })
  put('a.csv', 'id,x\n1,a\n2,late\n5,b\n5,c')
  const second = await read({ path: 'a.csv', cursor: 'id' }, first)
  expect([first.rows, second.rows]).toEqual([[{ id: 5, x: 'c' }], [{ id: 2, x: 'late' }]])
})

test.each(['2999-01-01 00:00:00', '2999-01-01', '2999-01-01T00:00:00Z'])(
  'delivers the rows that follow one dated %s',
  async (future) => {
    const { read, put } = project()
    const source = { path: 'a.csv', cursor: 'at' }
    let text = `id,at\n0,${future}`
    let checkpoint
    const delivered = []
    for (const id of [1, 2, 3]) {
      put('a.csv', (text += `\n${id},${future.replace('2999', `200${id}`)}`))
      const result = await read(source, { checkpoint })
      checkpoint = result.checkpoint
      delivered.push(result.rows.map((row) => row.id))
    }
    expect(delivered).toEqual([[0, 1], [2], [3]])
  },
)

test('reports a stored cursor that is in the future', async () => {
  const { read } = project({ 'a.csv': 'day\n2024-01-01' })
  const cursor = { column: { name: 'day', type: 'DATE' }, value: '2999-01-01' }
  const checkpoint = { source: '["csv",null,null,null,"day"]', cursor }
  const { logs } = await read({ path: 'a.csv', cursor: 'day' }, { checkpoint })
  expect(logs).toEqual([expect.stringContaining('in the future')])
})

test('refuses new rows that would replace the earlier ones', async () => {
  const { run } = project({ 'a.csv': 'id\n1' })
  const tasks = {
    a: { read: { path: 'a.csv', cursor: 'id' } },
    b: { inputs: ['a'], write: { path: 'out.db', table: 't', mode: 'replace' } },
  }
  await expect(run({ tasks })).rejects.toThrow('Each run would replace the target')
})
