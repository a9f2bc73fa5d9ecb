// The PostgreSQL journal: the shared contract, several writers, and database faults.
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { deleteObsoleteRecords } from '../../../../node/stores/postgres/housekeeping.ts'
import { PostgresJournal } from '../../../../node/stores/postgres/journal/postgres-journal.ts'
import { openDatabase } from '../../../../node/stores/postgres/schema.ts'
import { code, givenJournal } from '../../../contracts/journal-fixture.ts'
import { looks, tips } from '../../../contracts/journal-readers.ts'
import { drain, told, Writer } from '../../../contracts/journal-writer.ts'
import { testJournal } from '../../../contracts/journal.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { eventually, freshUrl, startProxy } from './servers.ts'
import type { PostgresServer } from '../../../support/postgres.ts'

async function open(url: string) {
  const database = await openDatabase(url)
  database.isRetrying = true
  const journal = new PostgresJournal(database)
  onTestFinished(() => journal.close())
  return { database, journal }
}

describe.skipIf(postgresBin() === undefined)('a journal in PostgreSQL', () => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres({ fsync: 'off' })))
  afterAll(() => server.stop())

  async function make() {
    const database = await openDatabase(server.url)
    await database.query(
      `delete from troupe.heads; delete from troupe.records; select setval('troupe.positions', 1, false), setval('troupe.epochs', 1, false)`,
    )
    let journal = new PostgresJournal(database)
    return {
      journal,
      reopen: async () => ({ journal } = await open(server.url)).journal,
      end: () => journal.close(),
    }
  }
  testJournal('contract', make, { runs: 25 })
  describe('the tip', () => {
    tips(givenJournal(make))
  })
  describe('heads', () => {
    looks(givenJournal(make))
  })

  test('fences the owner on another node without failing the rest of its batch', async () => {
    const url = freshUrl(server)
    const [a, b] = await Promise.all([open(url), open(url)])
    const [old, other] = [await Writer.open(a.journal, 'x'), await Writer.open(a.journal, 'y')]
    await old.commits(2)
    const next = await Writer.open(b.journal, 'x')
    expect(await Promise.all([old.commit({ kind: 'end' }), other.commit()])).toEqual([
      code('journal-fenced'),
      undefined,
    ])
    expect(await next.commit()).toBeUndefined()
    expect(told(await a.journal.read('x', 1, 10))).toEqual(['commit 1', 'commit 2', 'commit 3'])
  })

  test('rejects a claim by a removed member', async () => {
    const { journal, database } = await open(freshUrl(server))
    const owner = await Writer.open(journal, 'x')
    await database.query(`select ${database.schema}.expire(7, 0, '')`)
    journal.scope = { member: () => 7, shards: () => [] }
    await expect(Writer.open(journal, 'x')).rejects.toEqual(code('journal-fenced'))
    expect(await owner.commit()).toBeUndefined()
  })

  test('holds the feed back until an earlier position has committed', async () => {
    const url = freshUrl(server)
    const [slow, fast] = await Promise.all([open(url), open(url)])
    await slow.database.query(`
      create function delay() returns trigger language plpgsql as
        $$ begin perform pg_advisory_xact_lock(1); return null; end $$;
      create trigger delay after insert on ${slow.database.schema}.records
        for each row when (new.id = 'late') execute function delay()`)
    const [late, early] = [await Writer.open(slow.journal, 'late'), await Writer.open(fast.journal, 'early')]
    const blocker = await open(url)
    const { reading } = await blocker.database.transaction(async (query) => {
      await query('select pg_advisory_xact_lock(1)')
      void late.commit()
      await eventually(async () => (await query('select from pg_locks where not granted')).length > 0)
      expect(await early.commit()).toBeUndefined()
      const pending = drain(fast.journal, { countMax: 10 })
      await sleep(300)
      return { reading: pending }
    })
    expect((await reading).records.map(({ id }) => id)).toEqual(['late', 'early'])
  })

  test('stores a batch once when the response to its commit is lost', async () => {
    using proxy = await startProxy(server.port)
    const { journal } = await open(freshUrl(proxy))
    proxy.loseResponseTo = '.claim('
    const writer = await Writer.open(journal, 'x')
    proxy.loseResponseTo = '.append('
    await writer.commits(2)
    await writer.commits(1)
    expect(proxy.lostResponses).toBe(2)
    expect(told(await journal.read('x', 1, 10))).toEqual(['commit 1', 'commit 2', 'commit 3'])
  })

  test('does not acknowledge a commit whose wait for the standby was cancelled', async () => {
    const { journal } = await open(`${freshUrl(server)}&options=-c%20synchronous_commit%3Doff`)
    const writer = await Writer.open(journal, 'x')
    const requireStandby = async (name: string) => {
      await server.query(`alter system set synchronous_standby_names = '${name}'`)
      await server.query('select pg_reload_conf()')
      await eventually(
        async () =>
          (await server.query('show synchronous_standby_names'))[0]!['synchronous_standby_names'] === name,
      )
      // The checkpointer publishes the setting.
      await server.query('checkpoint')
    }
    await requireStandby('absent')
    const commit = writer.commit()
    const cancelled = new Set()
    await eventually(async () => {
      const rows = await server.query(
        `select pid, pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'`,
      )
      for (const { pid } of rows) cancelled.add(pid)
      return cancelled.size >= 2
    }).finally(() => requireStandby(''))
    expect(await commit).toBeUndefined()
    expect(await journal.read('x', 1, 10)).toHaveLength(1)
  })

  test('keeps obsolete commits in the feed for an hour, and no row for an unused claim', async () => {
    const { journal, database } = await open(freshUrl(server))
    journal.release('unused', (await Writer.open(journal, 'unused')).epoch)
    const writer = await Writer.open(journal, 'x')
    await writer.commit()
    await writer.commit({ kind: 'whole' })
    await writer.commit({ kind: 'end' })
    const afterCleaning = async () => {
      await deleteObsoleteRecords(database)
      return told((await drain(journal, { countMax: 10 })).records)
    }
    expect(await afterCleaning()).toEqual(['commit 1', 'end 3'])
    await database.query(`update ${database.schema}.obsolete set since = since - interval '61 minutes'`)
    expect(await afterCleaning()).toEqual(['end 3'])
    expect(await database.query(`select id from ${database.schema}.heads`)).toEqual([{ id: 'x' }])
  })

  test('stores any tag, and refuses to recover across missing rows', async () => {
    const { journal, database } = await open(freshUrl(server))
    const tags = ['\0', '\ud800', `"'\\,{}`, 'NULL', '']
    await (await Writer.open(journal, 'NULL')).commits(3, { tags })
    for (const tag of tags)
      expect((await journal.feed(1, { countMax: 1, tags: [tag] })).records[0]?.tags).toEqual(tags)
    await database.query(`delete from ${database.schema}.records where seq = 2`)
    await expect(Writer.open(journal, 'NULL')).rejects.toEqual(code('journal-damaged'))
  })
})
