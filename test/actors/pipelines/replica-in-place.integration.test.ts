// What people have added to a PostgreSQL replica stays, and one table's trouble does not stop the others.
import { removeReplica, replicate } from 'troupe/pipelines'
import { describe, expect, test } from 'vitest'
import { postgresBin } from '../../support/postgres.ts'
import { eventually, project } from './fixtures.ts'
import { expectEqual, useDatabases } from './replica-databases.ts'

describe.skipIf(postgresBin() === undefined)('a replica in PostgreSQL', () => {
  const { database } = useDatabases()
  let count = 0
  const link = 'ALTER TABLE b ADD FOREIGN KEY (a) REFERENCES a ON DELETE CASCADE ON UPDATE CASCADE'

  async function pair() {
    const [source, copy] = [await database(`source${++count}`), await database(`copy${count}`)]
    await source.sql(`CREATE TABLE a (id int PRIMARY KEY, name text, n int); CREATE TABLE b (id int PRIMARY KEY, a int); ${link};
      INSERT INTO a VALUES (1, 'x', 1), (2, 'y', 2); INSERT INTO b VALUES (1, 1), (2, 2)`)
    const options = { source: source.url, target: copy.url, once: true }
    async function follow(change = '', more = {}) {
      await source.sql(change)
      const { rowsCopied } = await replicate({ ...options, ...more })
      await expectEqual(source.client, copy.url)
      return rowsCopied
    }
    return { source, copy, options, follow }
  }

  test('keeps views, grants, policies, indexes and an open snapshot through a new type', async () => {
    const { copy, follow } = await pair()
    await follow()
    await copy.sql(`CREATE ROLE analyst; CREATE ROLE other; ${link}; CREATE INDEX ON a (n);
      CREATE VIEW v WITH (security_barrier) AS TABLE a; CREATE VIEW w AS TABLE v; COMMENT ON VIEW w IS 'mine';
      CREATE MATERIALIZED VIEW m AS TABLE w; CREATE UNIQUE INDEX ON m (id);
      GRANT SELECT ON a, v, m TO analyst; GRANT SELECT (id) ON w TO analyst; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO other;
      ALTER TABLE a ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON a FOR SELECT TO analyst USING (n < 2)`)
    const additions = () =>
      copy.sql(`SELECT concat(relname, reloptions, relrowsecurity, obj_description(oid), has_table_privilege('other', oid, 'SELECT'),
        has_table_privilege('analyst', oid, 'SELECT'), has_any_column_privilege('analyst', oid, 'SELECT')) FROM pg_class WHERE relnamespace = 'public'::regnamespace
      UNION SELECT p::text FROM pg_policies p UNION SELECT m::text FROM m UNION SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'f' ORDER BY 1`)
    const before = await additions()
    await copy.sql('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT')
    await follow('ALTER TABLE a ALTER n TYPE bigint, ALTER id TYPE bigint; TRUNCATE b')
    expect([await copy.sql('TABLE a'), await copy.sql('TABLE b')].map(({ length }) => length)).toEqual([2, 2])
    await copy.sql('COMMIT')
    expect(await additions()).toEqual(before)
  })

  test.each(['a superuser', 'an ordinary user'])(
    'keeps foreign keys and unique indexes as %s',
    async (kind) => {
      const { source, copy, options, follow } = await pair()
      if (kind !== 'a superuser') {
        await copy.sql('CREATE ROLE writer LOGIN; GRANT CREATE ON SCHEMA public TO writer')
        options.target = copy.url.replace('postgres@', 'writer@')
      }
      const chain = 'ALTER TABLE "A child" ADD FOREIGN KEY (b) REFERENCES b ON DELETE CASCADE'
      await source.sql(
        `CREATE TABLE "A child" (id int PRIMARY KEY, b int); INSERT INTO "A child" VALUES (1, 1); ${chain}`,
      )
      await follow()
      await copy.sql(`${link}; ${chain}; CREATE UNIQUE INDEX ON a (name)`)
      for (const change of [
        'UPDATE a SET n = 0',
        `INSERT INTO a VALUES (3); INSERT INTO b VALUES (3, 3); INSERT INTO "A child" VALUES (3, 3)`,
        `UPDATE a SET name = translate(name, 'xy', 'yx')`,
        'UPDATE a SET id = 7 WHERE id = 1',
        'DELETE FROM a WHERE id = 3',
      ])
        expect(await follow(change)).toBe(0)
      expect(await copy.sql(`SELECT FROM pg_constraint WHERE contype = 'f' AND convalidated`)).toHaveLength(2)
    },
  )

  test('pauses one table with its cause, and resumes it', async () => {
    const { source, copy, options, follow } = await pair()
    await follow()
    await copy.sql('CREATE VIEW names AS SELECT name FROM a')
    await source.sql('ALTER TABLE a DROP name; INSERT INTO b VALUES (3, 1)')
    await expect(replicate(options)).rejects.toThrow(/"a" is paused.*view public.names/)
    expect([await copy.sql('TABLE names'), await copy.sql('TABLE b')].map(({ length }) => length)).toEqual([
      2, 3,
    ])
    await copy.sql('DROP VIEW names; DELETE FROM b')
    await follow('', { resync: ['b'] })
  })

  test('streams other tables during a copy, and then applies what the copied one has missed', async () => {
    const { source, copy, options, follow } = await pair()
    await follow()
    // The staging table cannot be created while the test holds the lock.
    await copy.sql(`CREATE FUNCTION hold() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
        IF current_query() ~ '^BEGIN; CREATE' THEN PERFORM pg_advisory_xact_lock(1); END IF; END $$;
      CREATE EVENT TRIGGER hold ON ddl_command_start EXECUTE FUNCTION hold(); SELECT pg_advisory_lock(1)`)
    const running = replicate({ ...options, resync: ['a'] })
    await expect
      .poll(() => copy.sql(`SELECT FROM pg_locks WHERE objid = 1 AND NOT granted`), eventually)
      .toHaveLength(1)
    await source.sql('INSERT INTO a VALUES (3); INSERT INTO b VALUES (3, 3)')
    await expect.poll(() => copy.sql('TABLE b'), eventually).toHaveLength(3)
    expect(await copy.sql('TABLE a')).toHaveLength(2)
    await copy.sql('SELECT pg_advisory_unlock(1)')
    expect(await running).toMatchObject({ rowsCopied: 2, changes: 2 })
    await expectEqual(source.client, copy.url)
  })

  test.each(['ends', 'is cut off'])(
    'streams other tables while a copy is merged and caught up, which %s',
    async (end) => {
      const { source, copy, options, follow } = await pair()
      await source.sql(`CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE c (n int, m mood);
      ALTER TABLE c REPLICA IDENTITY FULL; INSERT INTO c VALUES (0)`)
      await follow()
      // Row 1 holds up the merge, and row 2 the catching up.
      await copy.sql(`CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_advisory_xact_lock(NEW.n); RETURN NEW; END $$;
      CREATE TRIGGER hold BEFORE INSERT ON c FOR EACH ROW EXECUTE FUNCTION hold(); SELECT pg_advisory_lock(1), pg_advisory_lock(2)`)
      await source.sql('INSERT INTO c VALUES (1)')
      const running = replicate({ ...options, resync: ['c'] })
      for (const n of [1, 2]) {
        const waiting = `FROM pg_locks WHERE objid = ${n} AND NOT granted`
        await expect.poll(() => copy.sql(`SELECT ${waiting}`), eventually).toHaveLength(1)
        await source.sql(`ALTER TYPE mood ADD VALUE 'm${n}'`)
        await source.sql(`INSERT INTO c VALUES (${n + 1}, 'm${n}'); INSERT INTO b VALUES (${n + 2}, 1)`)
        await expect.poll(() => copy.sql('TABLE b'), eventually).toHaveLength(n + 2)
        expect(await copy.sql('SELECT n FROM c')).toEqual([{ n: 0 }])
        if (n === 2 && end !== 'ends')
          await expect
            .poll(() => copy.sql(`SELECT pg_terminate_backend(pid) ${waiting}`), eventually)
            .toHaveLength(1)
        await copy.sql(`SELECT pg_advisory_unlock(${n})`)
      }
      expect(await running).toMatchObject({ rowsCopied: end === 'ends' ? 2 : 4 })
      await expectEqual(source.client, copy.url)
    },
  )

  test('copies a table without an identity again only if an earlier row has changed', async () => {
    const { follow } = await pair()
    for (const [change, rowsCopied] of [
      ['CREATE TABLE c (n int)', 4],
      ['INSERT INTO c VALUES (1), (NULL)', 0],
      [`ALTER TABLE c ADD t text; INSERT INTO c VALUES (1, NULL), (1, ',)')`, 0],
      ['DELETE FROM c WHERE n IS NULL; INSERT INTO c VALUES (2)', 4],
      ['ALTER TABLE c ADD u text; UPDATE c SET u = t; ALTER TABLE c DROP t', 4],
      ['ALTER TABLE c ADD v int DEFAULT 1; UPDATE c SET v = NULL', 4],
    ] as const)
      expect([change, await follow(change)]).toEqual([change, rowsCopied])
  })

  test('tells apart columns that have had the same name', async () => {
    const { follow } = await pair()
    for (const change of [
      '',
      'UPDATE a SET n = 5; ALTER TABLE a DROP n; ALTER TABLE a ADD n int',
      'ALTER TABLE a ADD m int; UPDATE a SET m = 1; ALTER TABLE a DROP m; ALTER TABLE a ADD m int',
      'UPDATE a SET n = 3; ALTER TABLE a RENAME n TO x; ALTER TABLE a RENAME m TO n; ALTER TABLE a RENAME x TO m',
      'ALTER TABLE b DROP CONSTRAINT b_pkey, ADD PRIMARY KEY (a, id)',
    ])
      await follow(change)
  })

  test("uses an administrator's publication without owning the tables, from both entry points", async () => {
    const { source, options, follow } = await pair()
    await source.sql(
      'CREATE ROLE reader LOGIN REPLICATION; GRANT SELECT ON a, b TO reader; CREATE PUBLICATION given FOR TABLE a, b',
    )
    options.source = source.url.replace('postgres@', 'reader@')
    const { read } = project()
    const captured = { connector: 'postgres-cdc', url: options.source, table: 'b', publication: 'given' }
    await follow('', { publication: 'given' })
    const { checkpoint } = await read(captured)
    expect(await follow('ALTER TABLE b ADD n int; INSERT INTO b VALUES (3, 1, 4)')).toBe(0)
    expect((await read(captured, { checkpoint })).rows).toEqual([{ id: 3, a: 1, n: 4, _change: 'upsert' }])
    await expect(follow('ALTER PUBLICATION given DROP TABLE b')).rejects.toThrow('"b" is paused')
    await removeReplica(options)
    expect(await source.sql('SELECT pubname FROM pg_publication')).toEqual([{ pubname: 'given' }])
  })

  test('copies a table that has left the publication of its schema and returned', async () => {
    const { follow } = await pair()
    await follow('CREATE SCHEMA away; CREATE PUBLICATION given FOR TABLES IN SCHEMA public', {
      publication: 'given',
    })
    for (const change of [
      'ALTER PUBLICATION given DROP TABLES IN SCHEMA public; INSERT INTO b VALUES (3); ALTER PUBLICATION given ADD TABLES IN SCHEMA public',
      'ALTER TABLE b SET UNLOGGED; INSERT INTO b VALUES (4); ALTER TABLE b SET LOGGED',
      'ALTER TABLE b SET SCHEMA away; INSERT INTO away.b VALUES (5); ALTER TABLE away.b SET SCHEMA public',
    ])
      expect(await follow(change)).toBeGreaterThan(0)
    expect(
      await follow(
        'ALTER PUBLICATION given ADD TABLES IN SCHEMA away; ALTER TABLE b ADD note text; INSERT INTO b VALUES (6)',
      ),
    ).toBe(0)
  })

  test('continues from a state of format 1', async () => {
    const { copy, follow } = await pair()
    await follow()
    await copy.sql(
      `UPDATE _troupe_replica SET state = (state::jsonb #- '{tables,0,layout}' #- '{tables,1,layout}') || '{"format": 1}'`,
    )
    for (const change of ['UPDATE a SET n = 7', 'ALTER TABLE a RENAME n TO m'])
      expect(await follow(change)).toBe(0)
  })
})
