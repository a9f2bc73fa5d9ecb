// `self.uuid()` repeats for a retry wherever that runs, and differs between services.
import { cpSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineEntity, Fault, startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'
import { digestOf, uuidOf } from '../../../../runtime/durable/keys/digest.ts'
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
