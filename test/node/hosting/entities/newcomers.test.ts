// Entities that were used once leave memory before their idle time.
import { expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { newcomersMax } from '../../../../node/hosting/entities/newcomers.ts'

const note = defineEntity('note', { state: () => ({ uses: 0 }), on: { use: ({ state }) => ++state.uses } })
const count = newcomersMax + 500

test('only an entity that is used again stays', async () => {
  await using node = await startTestNode({ strict: false })
  const starts = new Map<string, number>()
  const counted = defineEntity('counted', {
    state: () => ({ uses: 0 }),
    recovered: ({ path }) => void starts.set(path, (starts.get(path) ?? 0) + 1),
    on: { use: ({ state }) => ++state.uses },
  })
  const use = (key: string) => node.entity(counted, key).ask('use')
  const flood = async (prefix: string) => {
    for (let at = 0; at < count; at++) await use(`${prefix}${at}`)
  }
  for (const key of ['once', 'once', 'twice']) await use(key)
  await node.advance(2_000)
  await use('other')
  await use('twice')
  await flood('a')
  expect([await use('once'), await use('twice')]).toEqual([3, 3])
  await flood('b')
  await use('once')
  expect([starts.get('counted/once'), starts.get('counted/twice')]).toEqual([2, 1])
})

test('an explicit idleMs holds', async () => {
  await using node = await startTestNode({ strict: false })
  node.entities(note, { idleMs: 60_000 })
  for (let at = 0; at < count; at++) await node.entity(note, `${at}`).ask('use')
  expect(node.runtime.cellAt('note/0')).toBeDefined()
})
