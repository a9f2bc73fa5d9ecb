// What a replica must hide stays hidden through migrations.
import { replicate } from 'troupe/pipelines'
import { describe, expect, test } from 'vitest'
import { postgresBin } from '../../support/postgres.ts'
import { useDatabases } from './replica-databases.ts'

const create = (name: string) =>
  `CREATE TABLE ${name} (id int PRIMARY KEY, secret text, n int); INSERT INTO ${name} VALUES (1, 's', 1);`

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
    const partitioned = (name: string) => `${create(`${name}1`)}
      CREATE TABLE ${name} (LIKE ${name}1 INCLUDING ALL) PARTITION BY RANGE (id);
      ALTER TABLE ${name} ATTACH PARTITION ${name}1 DEFAULT;`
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
