// Stored dead letters on real journals: in threads, through an export and a backup, and on PostgreSQL.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { restoreNode } from '../../../node/stores/backup/restore.ts'
import { backUpNode } from '../../../node/stores/backup/write-backup.ts'
import { secret } from '../../node/stores/postgres/servers.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { shop, wallet } from './frozen-wallet.ts'

const load = [new URL('frozen-wallet.ts', import.meta.url).pathname]
const start = (options: object): Promise<any> => startNode({ load, log: false, threads: 0, ...options })

/** Leaves only the letter of ada. */
async function refuseRefunds(node: any): Promise<void> {
  for (const user of ['ada', 'bob', 'cy']) await node.entity(shop, 'main').ask('refund', user)
  await expect.poll(async () => (await node.apps.call('dead', {})).stored, { timeout: 30_000 }).toBe(3)
  await node.apps.call('dead discard', { path: 'wallet/bob' })
  await node.admin.erase('wallet/cy')
}

async function expectOneReplay(node: any): Promise<void> {
  const { letters } = await node.apps.call('dead', {})
  expect(letters).toMatchObject([{ path: 'wallet/ada', payload: 30, isStored: true }])
  await node.entity(wallet, 'ada').ask('open')
  expect((await node.apps.call('dead', { replay: 'all' })).replayed).toEqual([letters[0].id])
  await expect(node.apps.call('dead', { replay: letters[0].id })).rejects.toMatchObject({
    code: 'letter-unknown',
  })
  expect(await node.entity(wallet, 'ada').ask('balance')).toBe(30)
}

test('a letter from a worker thread is in an export and in a backup', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-letters-'))
  const at = (name: string): string => join(folder.path, name)
  {
    await using node = await start({ journal: at('original'), threads: 1 })
    await refuseRefunds(node)
    await node.apps.call('journal export', { file: at('export.ndjson') })
    await backUpNode(
      { journal: at('original'), cluster: undefined },
      { backup: at('backup'), clock: new SystemClock() },
    )
    await expectOneReplay(node)
  }
  await restoreNode({ backup: at('backup'), journal: at('restored'), cluster: undefined })
  await using restored = await start({ journal: at('restored') })
  await expectOneReplay(restored)
  await using imported = await start({ journal: at('imported') })
  await imported.apps.call('journal import', { file: at('export.ndjson') })
  await expectOneReplay(imported)
})

test.skipIf(postgresBin() === undefined)(
  'a letter on PostgreSQL is listed by a node that has no shard for it',
  async () => {
    await using server = await startPostgres({ fsync: 'off' })
    const store = { url: server.url, secret }
    {
      await using first = await start({ store })
      await refuseRefunds(first)
    }
    await using node = await start({ store })
    node.runtime.host.durability.journal.scope = { shards: () => [] }
    expect((await node.apps.call('dead', {})).stored).toBe(1)
    node.runtime.host.durability.journal.scope = undefined
    await expectOneReplay(node)
  },
)
