// The academy on PostgreSQL, where a trusted node has new keys at each start.
import { startNode } from 'troupe'
import { expect, onTestFinished, test, vi } from 'vitest'
import { eventually, secret } from '../../node/stores/postgres/servers.ts'
import { scratchFolder } from '../../node/stores/postgres/untrusted-nodes.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'

test.skipIf(postgresBin() === undefined)(
  'a node keeps its policy by name, and a lost one is forgotten',
  async () => {
    await using server = await startPostgres({ fsync: 'off' })
    const store = { url: server.url, secret }
    const start = (name: string) =>
      startNode({ name, store, apps: ['academy'], data: scratchFolder(), log: false })
    const policy = { admits: 'listed', capacity: 7, price: 5 }
    {
      await using node = await start('temporary')
      await eventually(() => node.apps.call('avatar create', { name: 'scout' }))
    }
    {
      await using node = await start('school')
      await eventually(() => node.apps.call('academy node set', { name: 'school', ...policy }))
    }

    await using node = await start('school')
    const list = () => node.apps.call('academy node list')
    const isOnline = { name: 'school', isOnline: true, ...policy }
    await eventually(async () =>
      expect(await list()).toEqual(expect.arrayContaining([expect.objectContaining(isOnline)])),
    )
    expect(await list()).toHaveLength(2)

    const realNow = Date.now
    const later = vi.spyOn(Date, 'now').mockImplementation(() => realNow() + 25 * 3_600_000)
    onTestFinished(() => later.mockRestore())
    await eventually(async () => expect(await list()).toMatchObject([{ ...isOnline, avatars: 1 }]))
    expect(await node.apps.call('avatar show', { name: 'scout' })).toMatchObject({ node: 'school' })
  },
)
