// `self.uuid()` repeats for a retry wherever that runs, and differs between services.
import { cpSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineEntity, Fault, startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'
import { digestOf, uuidOf } from '../../../../runtime/durable/keys/digest.ts'
import { migrateToStore } from '../../../../node/stores/postgres/store-transfer/migrate.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { runCli } from '../../../support/serve.ts'
import { freshUrl, secret as clusterSecret } from '../../stores/postgres/servers.ts'
import { apps, attempt, user } from './ids-app.ts'

async function attemptIn(data: string, threads = 0): Promise<string> {
  await using node = await startNode({ data, apps, threads, log: false })
  return await attempt(node.entity(user, 'ada'))
}

test('another service makes other ids, and a copy of the data makes the same in any thread', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-ids-'))
  const [first, copy, other] = ['first', 'copy', 'other'].map((name) => join(folder.path, name))
  await (await startNode({ data: first, log: false })).stop()
  cpSync(first, copy, { recursive: true })
  const id = await attemptIn(first)
  expect(id).toMatch(/^[\da-f-]{36} 1$/)
  expect([await attemptIn(first, 1), await attemptIn(copy)]).toEqual([id, id])
  expect(await attemptIn(other)).not.toBe(id)
})

test('a restored backup makes the same ids', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-ids-'))
  const [data, saved, restored] = ['data', 'saved', 'restored'].map((name) => join(folder.path, name))
  const id = await attemptIn(data)
  expect(await runCli(['backup', saved, '--journal', join(data, 'journal')])).toMatchObject({ code: 0 })
  expect(await runCli(['restore', saved, '--journal', join(restored, 'journal')])).toMatchObject({ code: 0 })
  expect(await attemptIn(restored)).toBe(id)
})

test.skipIf(postgresBin() === undefined)('so does a service that has moved to PostgreSQL', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-ids-'))
  await using server = await startPostgres({ fsync: 'off' })
  const store = { url: freshUrl(server), secret: clusterSecret }
  const id = await attemptIn(folder.path)
  await migrateToStore({ folders: [folder.path], ...store })
  await using node = await startNode({ store, apps, threads: 0, log: false })
  expect(await attempt(node.entity(user, 'ada'))).toBe(id)
})

test('work that has run before the service had a secret keeps its ids', async () => {
  const ids = []
  const alarm = defineEntity('alarm', {
    state: () => ({}),
    on: {
      arm: (self) => void self.after(10, 'ring', undefined, { key: 'a', durable: true }),
      ring(self) {
        ids.push(self.uuid())
        throw new Fault('bell-unavailable', 'Later', { details: { isTransient: true } })
      },
    },
  })
  await using node = await startTestNode({ apps })
  const { host } = node.runtime
  node.entities(alarm)
  await node.entity(alarm, 'old').ask('arm')
  await node.advance(100)
  const id = await attempt(node.entity(user, 'ada'))

  const secret = `${host.clock.wall()} ${digestOf('a secret')}`
  host.idSecret = () => secret
  expect(await attempt(node.entity(user, 'ada'))).toBe(id)
  await node.advance(10_000)
  expect([ids.length > 1, new Set(ids).size]).toEqual([true, 1])

  const dueMs = host.clock.wall() + 10
  await node.entity(alarm, 'new').ask('arm')
  await node.advance(100)
  const plain = (path: string, atMs: number) => uuidOf(`${path} $beat a ${atMs} 1`)
  expect(ids[0]).toBe(plain('alarm/old', dueMs - 10_100))
  expect(new Set(ids).size).toBe(2)
  expect(ids).not.toContain(plain('alarm/new', dueMs))
})
