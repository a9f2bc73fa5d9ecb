// `troupe replicate` is killed while it copies and streams to each kind of target.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { removeReplica, replicate } from 'troupe/pipelines'
import { describe, expect, onTestFinished, test } from 'vitest'
import { postgresBin } from '../../support/postgres.ts'
import { eventually } from '../../support/readiness.ts'
import { project } from './fixtures.ts'
import { expectEqual, troupe, useDatabases } from './replica-databases.ts'
import { changer, createSource } from './replica-workload.ts'
import { servers } from './servers.ts'

describe.skipIf(postgresBin() === undefined)('replicate', () => {
  const { database, slots } = useDatabases()

  const rounds = Number(process.env['TEST_RUNS'] ?? 2)

  test('PostgreSQL equals the source after every few transactions, so that no later copy hides a fault', async () => {
    const [source, copy] = [await database('stepped'), await database('stepped_copy')]
    const lines: string[] = []
    const options = {
      source: source.url,
      target: copy.url,
      once: true,
      onProgress: (line: string) => void lines.push(line),
    }
    await createSource(source.client, false)
    const change = changer(source.client)
    for (let round = 0; round < 25 * rounds; round++) {
      for (let index = 0; index < 10; index++) await change()
      await replicate(options)
      await expectEqual(source.client, copy.url)
    }
    expect(lines.filter((line) => /trying again|Warning/.test(line))).toEqual([])
    await removeReplica(options)
  })

  test.for(['postgres', 'parquet', 'clickhouse'])(
    'a copy in %s joins the stream under writes, and neither loses nor repeats a row',
    async (kind, { skip }) => {
      await using clickhouse = kind === 'clickhouse' ? await servers.clickhouse() : undefined
      const source = await database(`busy_${kind}`)
      const target = {
        postgres: (await database(`joined_${kind}`)).url,
        parquet: project().path('a'),
        clickhouse: clickhouse?.connection['url'] as string,
      }[kind]!
      skip(target === undefined, 'the server cannot be installed')
      const options = { source: source.url, target, once: true }
      await source.sql(`CREATE TABLE keyed (id serial PRIMARY KEY); CREATE TABLE polled (id serial);
      CREATE TABLE copied (id serial); ALTER TABLE copied REPLICA IDENTITY FULL`)
      await replicate(options)
      for (let round = 0; round < rounds; round++) {
        const lines: string[] = []
        const done = new AbortController()
        const write = async () => {
          while (!done.signal.aborted)
            await source.sql(`INSERT INTO keyed DEFAULT VALUES; INSERT INTO polled DEFAULT VALUES;
            INSERT INTO copied DEFAULT VALUES; SELECT pg_sleep(0.003)`)
        }
        const copying = replicate({ ...options, resync: ['copied'], onProgress: (line) => lines.push(line) })
        await Promise.all([write(), copying.finally(() => done.abort())])
        expect(lines.filter((line) => /again|Warning|polled/.test(line))).toEqual([])
        expect(await replicate(options)).toMatchObject({ rowsCopied: 0 })
        await expectEqual(source.client, target)
      }
      await removeReplica(options)
    },
  )

  test('every target equals the source after random changes to rows and tables, and kills', async () => {
    const { path } = project()
    const source = await database('source')
    const copy = await database('copy')
    await using clickhouse = await servers.clickhouse()
    const clickHouseUrl = clickhouse?.connection['url'] as string | undefined
    await createSource(source.client)
    const change = changer(source.client)
    for (let index = 0; index < 30; index++) await change()

    const targets = [
      copy.url,
      path('copy.duckdb'),
      path('parquet'),
      ...(clickHouseUrl ? [clickHouseUrl] : []),
    ]
    for (const target of targets) {
      // The first process is killed during its snapshot, and the others while they stream.
      for (let round = 0; round <= rounds; round++) {
        const child = spawn(process.execPath, [...troupe, 'replicate', source.url, target])
        onTestFinished(() => void child.kill('SIGKILL'))
        const exited = once(child, 'exit')
        let output = ''
        child.stderr.on('data', (chunk) => (output += chunk))
        await eventually(
          () => child.exitCode !== null || output.includes(round === 0 ? 'Copied' : 'Replicating'),
        )
        for (let index = 0; index < (round === 0 ? 3 : 60); index++) {
          await change()
          await source.client.query('SELECT pg_sleep(0.02)')
        }
        child.kill('SIGKILL')
        expect([await exited, output]).toEqual([[null, 'SIGKILL'], expect.any(String)])
        if (round === 0) await replicate({ source: source.url, target, once: true })
      }
      await replicate({ source: source.url, target, once: true })
      // These changes can arrive only through the slot, so that no copy hides a fault in it.
      await source.client
        .query(`UPDATE every SET v7 = '\uFEFF' || id, id = id + 100000 * ${targets.indexOf(target) + 1} WHERE id < 20; DELETE FROM every WHERE id % 7 = 0;
        UPDATE "Track" SET "Name" = 'x' WHERE "TrackId" < 9; TRUNCATE "odd ""name""./x"; INSERT INTO "odd ""name""./x" VALUES ('\\N', 1, 1)`)
      expect(await replicate({ source: source.url, target, once: true })).toMatchObject({ rowsCopied: 0 })

      await expectEqual(source.client, target)
      await removeReplica({ source: source.url, target })
      expect(await slots()).toBe(0)
    }
    expect((await source.client.query('TABLE pg_publication')).rows).toEqual([])
  })
})
