// Replicas and change capture leave a PostgreSQL 18 source writable, whatever its tables' replica identities contain.
import { replicate } from 'troupe/pipelines'
import { describe, expect, test } from 'vitest'
import { postgres18Bin } from '../../support/postgres.ts'
import { project } from './fixtures.ts'
import { expectEqual, useDatabases } from './replica-databases.ts'

const generated = (kind: string) => `, twice int GENERATED ALWAYS AS (n * 2) ${kind}`
const columns = { plain: '', stored: generated('STORED'), virtual: generated('VIRTUAL') }

/** Every combination of a generated column, a key, a replica identity and partitions. */
const tables = Object.entries(columns).flatMap(([kind, column]) =>
  ['keyed', 'keyless'].flatMap((key) =>
    ['default', 'full', 'nothing'].flatMap((identity) =>
      ['whole', 'parted'].map((form) => {
        const name = `${kind}_${key}_${identity}_${form}`
        const create = `CREATE TABLE ${name} (id int ${key === 'keyed' ? 'PRIMARY KEY' : ''} ${column}, n int)`
        const sql =
          form === 'whole'
            ? `${create}; ALTER TABLE ${name} REPLICA IDENTITY ${identity};`
            : `${create} PARTITION BY RANGE (id); CREATE TABLE ${name}_1 PARTITION OF ${name} DEFAULT;
               ALTER TABLE ${name}_1 REPLICA IDENTITY ${identity};`
        return { name, sql }
      }),
    ),
  ),
)

const writes = (name: string, round: number) => `
  INSERT INTO ${name} (id, n) VALUES (${round}1, 1), (${round}2, 2), (${round}3, 3);
  UPDATE ${name} SET n = n + 1; UPDATE ${name} SET id = ${round}4 WHERE id = ${round}3; DELETE FROM ${name} WHERE id = ${round}2;`
const full = (name: string, kind: keyof typeof columns) =>
  `CREATE TABLE ${name} (id int PRIMARY KEY ${columns[kind]}, n int); ALTER TABLE ${name} REPLICA IDENTITY FULL;`

/** Leaves each publication as release 0.7.0 created it. */
const withoutGenerated = `DO $$ DECLARE name text; BEGIN FOR name IN SELECT pubname FROM pg_publication LOOP
  EXECUTE format('ALTER PUBLICATION %I SET (publish_generated_columns = none)', name); END LOOP; END $$`

describe.skipIf(postgres18Bin() === undefined)('on PostgreSQL 18', () => {
  const { database } = useDatabases(postgres18Bin())

  async function replica(name: string) {
    const [source, copy] = [await database(name), await database(`${name}_copy`)]
    const lines: string[] = []
    async function follow(more = {}) {
      const onProgress = (line: string) => void lines.push(line)
      return await replicate({ source: source.url, target: copy.url, once: true, onProgress, ...more })
    }
    return { ...source, copy, lines, follow, expectEqual: () => expectEqual(source.client, copy.url) }
  }

  async function capture(name: string, more = {}) {
    const [source, local] = [await database(name), project()]
    const run = () =>
      local.run({
        connections: { db: { connector: 'postgres', url: source.url } },
        tasks: {
          items: { read: { connection: 'db', connector: 'postgres-cdc', table: 'items', ...more } },
          copy: {
            inputs: ['items'],
            write: { connection: 'db', table: 'copy', mode: 'upsert', key: ['id'] },
          },
          history: { inputs: ['items'], write: { connection: 'db', table: 'history', mode: 'append' } },
        },
      })
    async function expectStreamed() {
      expect((await run()).fault).toBeUndefined()
      expect(await source.sql('TABLE copy ORDER BY id')).toEqual(
        await source.sql('SELECT id, n FROM items ORDER BY id'),
      )
      expect(await source.sql(`SELECT FROM history WHERE _change = 'truncate'`)).toHaveLength(1)
    }
    return { ...source, run, expectStreamed }
  }

  test('every table takes writes before, during and after a replication', async () => {
    const source = await replica('shapes')
    const write = (round: number) => source.sql(tables.map(({ name }) => writes(name, round)).join(''))
    await source.sql(tables.map(({ sql }) => sql).join(''))
    await write(1)
    await source.follow()
    await write(2)
    await Promise.all([source.follow(), write(3)])
    await source.sql(`TRUNCATE ${tables.map(({ name }) => name).join()}`)
    await write(4)
    await source.follow()
    await source.expectEqual()
    const published = await source.sql(
      `SELECT tablename FROM pg_publication_tables WHERE tablename ~ 'keyed_full'`,
    )
    expect(published.map(({ tablename }) => tablename.split('_')[0]).toSorted()).toEqual([
      'plain',
      'plain',
      'stored',
      'stored',
    ])
  })

  test('a replica repairs an earlier publication, and continues from its slot', async () => {
    const source = await replica('repaired')
    await source.sql(full('a', 'stored') + writes('a', 1))
    await source.follow()
    await source.sql(withoutGenerated)
    await source.sql('INSERT INTO a (id, n) VALUES (5, 5)')
    await expect(source.sql('DELETE FROM a')).rejects.toThrow('cannot delete')
    expect(await source.follow()).toMatchObject({ rowsCopied: 0, changes: 1 })
    await source.sql(writes('a', 2))
    expect(await source.follow()).toMatchObject({ rowsCopied: 0 })
    await source.expectEqual()

    await source.sql(`ALTER TABLE a ADD more int GENERATED ALWAYS AS (n + 1) VIRTUAL`)
    await source.follow()
    await source.sql(writes('a', 3))
    await source.follow()
    await source.expectEqual()
  })

  test('an excluded generated column neither blocks writes nor reaches the target', async () => {
    const source = await replica('excluded')
    await source.sql(full('a', 'stored') + full('b', 'virtual'))
    await source.follow({ exclude: ['a.twice', 'b.twice'] })
    await source.sql(writes('a', 1) + writes('b', 1))
    await source.follow()
    for (const name of ['a', 'b'])
      expect(await source.copy.sql(`TABLE ${name} ORDER BY id`)).toEqual(
        await source.sql(`SELECT id, n FROM ${name} ORDER BY id`),
      )
  })

  test("prints SQL that unblocks the tables of an administrator's publication", async () => {
    const source = await replica('given')
    await source.sql(`${full('a', 'stored')} ${full('b', 'virtual')} CREATE PUBLICATION ours FOR TABLE a, b`)
    await source.follow({ publication: 'ours' })
    await expect(source.sql(writes('a', 1))).rejects.toThrow('cannot update')
    const remedies = source.lines.flatMap((line) => /ALTER [^,]+/.exec(line) ?? [])
    expect(remedies).toHaveLength(2)
    await source.sql(`${remedies.join(';')}; ${writes('a', 1)} ${writes('b', 1)}`)
    await source.follow()
    await source.expectEqual()
  })

  test('a replica outlasts transaction_timeout', async () => {
    const source = await replica('limited')
    await source.sql(full('a', 'plain'))
    await source.sql(`ALTER DATABASE limited SET transaction_timeout = '500ms'`)
    await source.follow()
    await source.sql(`BEGIN; ${writes('a', 1)}`)
    // The snapshot waits for this transaction.
    await Promise.all([source.follow({ resync: ['a'] }), source.sql('SELECT pg_sleep(1.5); COMMIT')])
    expect(source.lines.join()).not.toMatch(/timeout|trying again/)
    await source.expectEqual()
  })

  test('change capture streams without generated columns, also after a repair', async () => {
    const source = await capture('captured')
    await source.sql(full('items', 'stored'))
    for (const change of [writes('items', 1), writes('items', 2), withoutGenerated]) {
      await source.sql(change)
      await source.sql('INSERT INTO items (id, n) SELECT max(id) + 1, 0 FROM items')
      await source.expectStreamed()
    }
    await source.sql(`${writes('items', 3)} ALTER TABLE items DROP twice`)
    await source.expectStreamed()
  })

  test('a continued run repairs the publication, although its sink still fails', async () => {
    const source = await capture('continued')
    await source.sql(`${full('items', 'stored')} ${writes('items', 1)}`)
    await source.expectStreamed()
    await source.sql(
      'ALTER TABLE copy ADD CONSTRAINT small CHECK (n < 10); INSERT INTO items (id, n) VALUES (99, 30)',
    )
    const { number, status } = await source.run()
    expect(status).toBe('failed')
    await source.sql(withoutGenerated)
    await expect(source.sql('UPDATE items SET n = n')).rejects.toThrow('cannot update')
    expect(await source.run()).toMatchObject({ number, status: 'failed' })
    await source.sql(`${writes('items', 2)} ALTER TABLE copy DROP CONSTRAINT small`)
    await source.run()
    await source.expectStreamed()
  })

  test('change capture refuses a virtual column in the identity, and leaves the table writable', async () => {
    const source = await capture('refused')
    await source.sql(full('items', 'virtual'))
    expect((await source.run()).fault).toMatchObject({ hint: expect.stringContaining('IDENTITY DEFAULT') })
    await source.sql(`${writes('items', 1)} ALTER TABLE items REPLICA IDENTITY DEFAULT`)
    await source.expectStreamed()
    await source.sql('ALTER TABLE items REPLICA IDENTITY FULL')
    expect((await source.run()).fault).toBeDefined()
    await source.sql(writes('items', 2))
  })

  test("change capture warns of an administrator's publication that blocks writes", async () => {
    const source = await capture('warned', { publication: 'ours' })
    await source.sql(`${full('items', 'stored')} CREATE PUBLICATION ours FOR TABLE items`)
    expect((await source.run()).warnings.join()).toContain('SET (publish_generated_columns = stored)')
  })
})
