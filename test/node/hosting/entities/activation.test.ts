// Tests what activates an entity.
import { beforeEach, expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { clerk, diary, newDiary } from './clerk.ts'
import type { Exit, Ref } from 'troupe'

beforeEach(() => void newDiary())

test('a ref of an entity starts nothing', async () => {
  await using node = await startTestNode()
  expect(node.entity(clerk, 'ada').path).toBe('clerk/ada')
  await node.settle()
  expect(diary).toEqual([])
  expect(node.find('clerk/ada')).toBeUndefined()
})

test('a tell activates an entity with its key', async () => {
  await using node = await startTestNode()
  node.entity(clerk, 'ada').tell('note', 7)
  await node.settle()
  expect(diary).toEqual([
    { key: 'ada', what: 'state' },
    { key: 'ada', what: 'started' },
    { key: 'ada', what: 'noted', value: 7 },
  ])
})

test('an ask and an offer activate an entity', async () => {
  await using node = await startTestNode()
  expect(await node.entity(clerk, 'ada').ask('note', 1)).toBe(1)
  await node.entity(clerk, 'bob').offer('note', 2)
  expect(await node.entity(clerk, 'bob').ask('count')).toBe(1)
})

test('received refs and refs to earlier incarnations activate an entity', async () => {
  await using node = await startTestNode()
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  node.entity(clerk, 'bob').tell('tell', { to: ada as unknown as Ref, value: 5 })
  await node.settle()
  expect(await ada.ask('count')).toBe(1)
  await node.advance(2_000)
  expect(node.find('clerk/ada')).toBeUndefined()
  expect(await ada.ask('note', 1)).toBe(1)
})

test('messages from one turn reach one incarnation in order', async () => {
  await using node = await startTestNode()
  const ada = node.entity(clerk, 'ada')
  for (let value = 0; value < 100; value++) ada.tell('note', value)
  await node.settle()
  expect(diary.filter(({ what }) => what === 'state')).toHaveLength(1)
  expect(diary.flatMap(({ value }) => (value === undefined ? [] : [value]))).toEqual([...Array(100).keys()])
})

test('stop and kill do not activate', async () => {
  await using node = await startTestNode()
  const ada = node.entity(clerk, 'ada')
  ada.stop()
  ada.kill()
  await node.settle()
  expect(diary).toEqual([])
})

test('a watch activates an entity, keeps it active and fires once', async () => {
  await using node = await startTestNode()
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  const exits: Exit[] = []
  ada.watch((exit) => exits.push(exit))
  await node.advance(10_000)
  expect(node.find('clerk/ada')?.path).toBe('clerk/ada')
  ada.stop()
  await node.advance(10_000)
  expect(exits).toEqual([{ cause: 'stopped' }])
})

test('a watch by an actor activates an entity and fires once', async () => {
  await using node = await startTestNode()
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  const bob = node.entity(clerk, 'bob')
  await ada.ask('count')
  await node.advance(5_000)
  bob.tell('watch', ada as unknown as Ref)
  await node.advance(5_000)
  ada.kill()
  ada.stop()
  await node.advance(5_000)
  expect(diary.filter(({ what }) => what === 'down')).toHaveLength(1)
})

test('the next message after a stop starts a new incarnation', async () => {
  await using node = await startTestNode()
  const ada = node.entity(clerk, 'ada')
  await ada.ask('note', 1)
  ada.stop()
  await node.settle()
  expect(await ada.ask('note', 1)).toBe(1)
})

test('child paths and invalid keys do not activate', async () => {
  await using node = await startTestNode()
  const ada = node.entity(clerk, 'ada')
  const { host } = node.runtime
  expect(host.activator?.activate('clerk/ada/assistant')).toBeUndefined()
  expect(host.activator?.activate('clerk/$7')).toBeUndefined()
  expect(host.activator?.activate('clerk')).toBeUndefined()
  expect(host.activator?.activate('other/ada')).toBeUndefined()
  expect(() => node.entity(clerk, '\uD800')).toThrow(expect.objectContaining({ code: 'name-invalid' }))
  expect(() => node.entity(clerk, 'a'.repeat(600))).toThrow(expect.objectContaining({ code: 'name-invalid' }))
  expect(ada.path).toBe('clerk/ada')
})

test('chained activations do not overflow the stack', async () => {
  const chain = defineActor('chain', {
    state: (key: string) => Number(key),
    started(self) {
      if (self.state < 20_000) node.entity(chain, String(self.state + 1)).tell('go')
    },
    on: { go: (self) => self.state },
  })
  await using node = await startTestNode()
  expect(await node.entity(chain, '0').ask('go')).toBe(0)
  await node.settle()
  expect(node.entityManager.register.resident).toBe(20_001)
})

test('two definitions of one name do not share their entities', async () => {
  await using node = await startTestNode()
  node.entity(clerk, 'ada')
  const other = defineActor('clerk', { on: {} })
  expect(() => node.entity(other, 'ada')).toThrow(expect.objectContaining({ code: 'entity-taken' }))
})

test.each([
  [{ residentMax: 0 }, 'residentMax is 0'],
  [{ idleMs: 99 }, 'idleMs is 99'],
  [{ place: 'dedicated' as const }, 'thread of its own'],
  [{ pace: 1 }, 'no option "pace"'],
])('the options %j are refused', async (options, text) => {
  await using node = await startTestNode()
  expect(() => node.entities(clerk, options as { residentMax: number })).toThrow(
    expect.objectContaining({ code: 'entity-invalid', message: expect.stringContaining(text) }),
  )
})
