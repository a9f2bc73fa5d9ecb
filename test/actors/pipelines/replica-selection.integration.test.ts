// What a replica must hide stays hidden through migrations.
import { replicate } from 'troupe/pipelines'
import { describe, expect, test } from 'vitest'
import { postgresBin } from '../../support/postgres.ts'
import { useDatabases } from './replica-databases.ts'

const create = (name: string) =>
  `CREATE TABLE ${name} (id int PRIMARY KEY, secret text, n int); INSERT INTO ${name} VALUES (1, 's', 1);`

const partitioned = (name: string) => `${create(`${name}1`)}
  CREATE TABLE ${name} (LIKE ${name}1 INCLUDING ALL) PARTITION BY RANGE (id);
  ALTER TABLE ${name} ATTACH PARTITION ${name}1 DEFAULT;`
const emptyParent = (name: string) =>
  `CREATE TABLE ${name} (id int PRIMARY KEY, secret text, n int) PARTITION BY RANGE (id);`
const secure = (name: string, rule = 'n > 1') =>
  `ALTER TABLE ${name} ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON ${name} USING (${rule});`
const securedTables = `SELECT string_agg(tablename, ' ' ORDER BY tablename) AS names
  FROM pg_policies JOIN pg_tables USING (tablename) WHERE rowsecurity AND qual = '(n > 1)'`

describe.skipIf(postgresBin() === undefined)('a replica', () => {
  const { database } = useDatabases()
  async function pair(name: string) {
    const [source, copy] = [await database(name), await database(`${name}_copy`)]
    async function follow(change: string, more = {}) {
      await source.sql(change)
      return (await replicate({ source: source.url, target: copy.url, once: true, ...more })).rowsCopied
    }
    return { sql: copy.sql, follow }
  }

  test('remembers excluded tables and columns through renames', async () => {
    const { sql, follow } = await pair('excluded')
    await follow(create('a') + create('b'), { exclude: ['a.secret', 'b'] })
    expect(await follow('UPDATE a SET n = 2')).toBe(0)
    await follow(
      `ALTER TABLE b RENAME TO c; ${create('b')} ALTER TABLE a RENAME secret TO other; UPDATE a SET n = 3`,
    )
    expect(await sql(`SELECT *, to_regclass('b') AS b, to_regclass('c') AS c FROM a`)).toEqual([
      { id: 1, n: 3, b: null, c: null },
    ])
    await follow('', { include: ['a.other', 'c'], exclude: ['a.n'] })
    expect(await sql('SELECT a.* FROM a, c')).toEqual([{ id: 1, other: 's' }])
  })

  test('hides the data of detached and attached partitions', async () => {
    const { sql, follow } = await pair('partitions')
    const names = ['a', 'b', 'c']
    await expect(follow(names.map(partitioned).join(''), { exclude: ['c.id'] })).rejects.toThrow(
      'primary key',
    )
    await follow('', { exclude: ['a.secret', 'b'] })
    await sql('ALTER TABLE c ENABLE ROW LEVEL SECURITY')
    await follow(names.map((name) => `ALTER TABLE ${name} DETACH PARTITION ${name}1;`).join(''))
    expect(await sql(`SELECT *, to_regclass('b1') AS b1 FROM a1`)).toEqual([{ id: 1, n: 1, b1: null }])
    expect(await sql(`SELECT rowsecurity FROM pg_tables WHERE tablename = 'c1'`)).toEqual([
      { rowsecurity: true },
    ])
    await expect(follow('ALTER TABLE c ATTACH PARTITION b1 DEFAULT')).rejects.toThrow('the excluded "b"')
    expect(await sql('TABLE c')).toEqual([])
  })

  test('hides a column that is renamed while its partition moves', async () => {
    const { sql, follow } = await pair('moved')
    await follow(partitioned('a') + emptyParent('b'), { exclude: ['a.secret'] })
    for (const name of ['a1', 'a1.n', 'public.b', 'a.N'])
      await expect(follow('', { exclude: [name] })).rejects.toMatchObject({ code: 'table-unknown' })
    await follow('ALTER TABLE a DETACH PARTITION a1; ALTER TABLE a1 RENAME secret TO other')
    expect(await sql('TABLE a1')).toEqual([{ id: 1, n: 1 }])
    await expect(
      follow(`ALTER TABLE a1 RENAME other TO third; ALTER TABLE b RENAME secret TO third;
        ALTER TABLE b ATTACH PARTITION a1 DEFAULT`),
    ).rejects.toThrow('the excluded "a1.third"')
    expect(await sql('TABLE b')).toEqual([])
    await follow('', { exclude: ['b.third'] })
    expect(await sql('TABLE b')).toEqual([{ id: 1, n: 1 }])
  })

  test('hides a partition that was created and detached while the replica was stopped', async () => {
    const { sql, follow } = await pair('unseen')
    await follow(emptyParent('a'), { exclude: ['a.secret'] })
    await sql(secure('a'))
    await expect(
      follow(`CREATE TABLE a1 PARTITION OF a DEFAULT; INSERT INTO a VALUES (1, 's', 1);
        ALTER TABLE a DETACH PARTITION a1; ${create('unrelated')}`),
    ).rejects.toThrow('may be a detached partition')
    expect(await sql(`SELECT id, to_regclass('a1') AS a1 FROM unrelated`)).toEqual([{ id: 1, a1: null }])
    await follow('', { include: ['a1'] })
    await follow('')
    expect(await sql(securedTables)).toEqual([{ names: 'a a1' }])
  })

  test('holds back an excluded table or column that may have been recreated and renamed', async () => {
    const { sql, follow } = await pair('recreated')
    const renamed = (name: string, next: string) => `${create(name)} ALTER TABLE ${name} RENAME TO ${next};`
    await follow(create('a') + create('b') + create('c'), { exclude: ['a', 'b.secret', 'c.secret'] })
    // Each excluded name has had its table all along.
    expect(await follow(renamed('x', 'x2'))).toBe(1)
    await expect(follow(`DROP TABLE a; ${renamed('a', 'a2')} ${create('a')} ${create('y')}`)).rejects.toThrow(
      'the excluded "a"',
    )
    await expect(follow('')).rejects.toThrow('the excluded "a"')
    await follow('', { exclude: ['a2'] })
    await expect(follow(`ALTER TABLE b RENAME TO b1; ${renamed('b', 'b2')}`)).rejects.toThrow(
      'the excluded "b.secret"',
    )
    await follow('', { exclude: ['b2.secret'] })
    await expect(
      follow(
        `ALTER TABLE c DROP secret; ALTER TABLE c ADD secret text DEFAULT 's'; ALTER TABLE c RENAME secret TO other`,
      ),
    ).rejects.toThrow('the excluded "c.secret"')
    const revealed = `SELECT string_agg(table_name, ' ' ORDER BY table_name) AS names FROM information_schema.columns
      WHERE table_schema = 'public' AND column_name IN ('secret', 'other')`
    expect(await sql(revealed)).toEqual([{ names: 'x2 y' }])
    await follow(renamed('z', 'z2'), { include: ['c.other', 'z2'] })
    await follow('')
    expect(await sql(revealed)).toEqual([{ names: 'c x2 y z2' }])
  })

  test('moves row security with the rows, or pauses a table that has other policies', async () => {
    const { sql, follow } = await pair('holders')
    await follow(partitioned('a') + emptyParent('b') + emptyParent('c') + create('x') + create('y'))
    await sql(secure('a') + secure('c', 'true') + secure('x'))
    await follow(`ALTER TABLE a DETACH PARTITION a1; ALTER TABLE b ATTACH PARTITION a1 DEFAULT;
      ALTER TABLE x RENAME TO z; ALTER TABLE y RENAME TO x; ALTER TABLE z RENAME TO y`)
    expect(await sql(securedTables)).toEqual([{ names: 'a b x y' }])
    await expect(
      follow('ALTER TABLE b DETACH PARTITION a1; ALTER TABLE c ATTACH PARTITION a1 DEFAULT'),
    ).rejects.toThrow('other policies')
    expect(await sql('TABLE c')).toEqual([])
    await expect(follow('ALTER TABLE c DETACH PARTITION a1; DROP TABLE b')).rejects.toThrow('"b" is paused')
    expect(await sql(securedTables)).toEqual([{ names: 'a a1 b x y' }])
  })

  test('streams a publication with a column list', async () => {
    const { sql, follow } = await pair('listed')
    await follow(`${create('a')} CREATE PUBLICATION p FOR TABLE a (id, n)`, { publication: 'p' })
    expect(await follow('UPDATE a SET n = 2')).toBe(0)
    expect(await sql('TABLE a')).toEqual([{ id: 1, n: 2 }])
  })

  test('keeps row security when a table is recreated or swapped', async () => {
    const { sql, follow } = await pair('secured')
    await follow(create('a'))
    await sql('ALTER TABLE a ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON a USING (n > 1)')
    await expect(follow('DROP TABLE a')).rejects.toThrow('row security')
    await follow(create('a'))
    await follow(`ALTER TABLE a RENAME TO b; ${create('a')}`)
    await follow(`ALTER TABLE a RENAME TO c; ${create('shadow')}`)
    await follow('ALTER TABLE shadow RENAME TO a')
    expect(
      await sql(
        'SELECT tablename, qual FROM pg_policies JOIN pg_tables USING (tablename) WHERE rowsecurity ORDER BY 1',
      ),
    ).toEqual(['a', 'b', 'c'].map((tablename) => ({ tablename, qual: '(n > 1)' })))
  })
})
