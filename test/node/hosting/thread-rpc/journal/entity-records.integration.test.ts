// An entity on a worker thread reads its records through the journal client.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { serveInProcess } from '../../../../support/serve.ts'
import { room } from './room.ts'

test('an entity on a worker undoes events without a restart, and reads its history', async () => {
  await using service = await serveInProcess({ threads: 1, load: [join(import.meta.dirname, 'room.ts')] })
  const lobby = service.node.entity(room, 'lobby')
  expect(await lobby.ask('texts')).toEqual([])
  await lobby.ask('post', 'one')
  await expect(lobby.ask('post', '')).rejects.toThrow('The post is empty')
  await expect(service.node.transact([lobby], (one) => one.ask('post', ''))).rejects.toThrow(
    'The post is empty',
  )
  expect([await lobby.ask('post', 'two'), await lobby.ask('texts')]).toEqual([2, ['two', 'one']])
  expect(await service.call('why', { actor: lobby.path })).toMatchObject({ thread: 1, restarts: 0 })
})
