// Idempotency keys and erasure on a PostgreSQL store.
import { startNode } from 'troupe'
import { expect, test } from 'vitest'
import { KeyModel } from '../../../contracts/key-model.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { fill, profile } from '../../cluster/mirrors/profile.ts'
import { till } from '../../cluster/mirrors/till.ts'
import { secret } from './servers.ts'

test.skipIf(postgresBin() === undefined)(
  'keys agree with a map, and are found through an index',
  async () => {
    await using server = await startPostgres({ fsync: 'off', enable_seqscan: 'off' })
    const model = new KeyModel(4)
    for (let round = 0; round < 2; round++) {
      await using node = await startNode({ store: { url: server.url, secret } })
      await model.play(node.entity(till, 'x'), 200)
    }
    const scans = () =>
      server.query(
        `select idx_scan::integer from pg_stat_user_indexes where indexrelname = 'records_tags_idx'`,
      )
    await expect.poll(async () => (await scans())[0]!.idx_scan, { timeout: 30_000 }).toBeGreaterThan(100)
  },
)

test.skipIf(postgresBin() === undefined)('any node erases the rows of an entity', async () => {
  await using server = await startPostgres({ fsync: 'off' })
  const options = {
    store: { url: server.url, secret },
    load: [new URL('../../cluster/mirrors/profile.ts', import.meta.url).pathname],
  }
  await using first = await startNode(options)
  await using second = await startNode(options)
  const rows = () => server.query(`select id from troupe.records where position('private' in body) > 0`)
  for (const node of [first, second]) {
    const ada = first.entity(profile, 'ada')
    await fill(ada, 'private')
    expect((await rows()).length).toBeGreaterThan(40)
    expect(await node.admin.erase(ada)).toMatchObject({ isComplete: true })
    expect(await rows()).toEqual([])
    expect(await ada.ask('notes', undefined, { retry: true })).toEqual([])
  }
})
