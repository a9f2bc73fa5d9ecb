// The verdicts of verdicts.slow.test.ts hold on a disk and on PostgreSQL.
import { test } from 'vitest'
import { startNode } from '../../../index.ts'
import { temporaryFolder } from '../../actors/ledger/support.ts'
import { secret } from '../../node/stores/postgres/servers.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { compareChanges, compareEvents, compareUpgrades } from './verdicts.ts'

test.for(['a disk', 'PostgreSQL'])('on %s', async (where, { skip }) => {
  skip(where === 'PostgreSQL' && postgresBin() === undefined)
  await using server = where === 'PostgreSQL' ? await startPostgres() : undefined
  const storage =
    server === undefined ? { journal: temporaryFolder() } : { store: { url: server.url, secret } }
  let node
  await using store = {
    async restart() {
      await node?.stop()
      return (node = await startNode({ ...storage, threads: 0, log: false }))
    },
    [Symbol.asyncDispose]: async () => await node?.stop(),
  }
  const every = process.env['TEST_VARIATIONS'] === 'all' ? 1 : 7
  for (const compare of [compareChanges, compareEvents, compareUpgrades]) await compare(store, every)
})
