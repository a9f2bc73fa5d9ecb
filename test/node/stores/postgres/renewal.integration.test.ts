// The statement that renews a lease, on a real server.
import { expect, onTestFinished, test } from 'vitest'
import { SqlBackend } from '../../../../node/stores/postgres/council/sql-backend.ts'
import { openDatabase } from '../../../../node/stores/postgres/schema.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'

test.skipIf(postgresBin() === undefined)(
  'a renewal stores its duration, which a late one cannot shorten',
  async () => {
    const server = await startPostgres({ fsync: 'off' })
    onTestFinished(() => server.stop())
    const database = await openDatabase(server.url)
    onTestFinished(() => database.close())
    const backend = new SqlBackend(database)
    const stored = async () => (await backend.heartbeat(0, [1])).others[0]
    await backend.heartbeat(1, [], 2_000)
    await backend.heartbeat(1, [], 9_000)
    await database.query(`select troupe.renew(1, 2000, 1, '{}')`)
    expect(await stored()).toEqual({ member: 1, renewals: 3, durationMs: 9_000 })
    await backend.heartbeat(1, [], 8_000)
    await backend.heartbeat(1, [], 7_000)
    expect(await stored()).toEqual({ member: 1, renewals: 5, durationMs: 7_000 })

    const positions = []
    database.onLastPosition = (position) => positions.push(position)
    await database.query(`insert into troupe.records values (41, 1, 1, 0, 'a', 'commit', null, '')`)
    await backend.heartbeat(1, [])
    expect(positions).toEqual([41])
  },
)
