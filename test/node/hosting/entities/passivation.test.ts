// Tests passivation.
import { beforeEach, expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { clerk, diary, newDiary } from './clerk.ts'
import type { TestNode } from 'troupe/testing'
import type { Ref, RefOf } from 'troupe'
import type { EventKind } from '../../../../runtime/cell/diagnostics/event-log.ts'

beforeEach(() => void newDiary())

function isAwake(node: TestNode, key: string): boolean {
  return node.find(`clerk/${key}`) !== undefined
}

function followed(node: TestNode): EventKind[] {
  const kinds: EventKind[] = []
  node.runtime.host.events.follow(({ kind }) => kinds.push(kind))
  return kinds
}

test('passivates within 1.25 idle periods, running the stopping hook but reporting no termination', async () => {
  await using node = await startTestNode()
  const kinds = followed(node)
  await node.entity(clerk, 'ada', { idleMs: 1_000 }).ask('note', 1)
  await node.advance(999)
  expect(isAwake(node, 'ada')).toBe(true)
  await node.advance(501)
  expect(isAwake(node, 'ada')).toBe(false)
  expect(diary.at(-1)).toEqual({ key: 'ada', what: 'stopping', value: 'stopped' })
  expect(kinds).toEqual(['activated', 'started', 'passivated'])
  expect(node.entityManager.register.get('clerk')).toMatchObject({
    resident: 0,
    tally: { activated: 1, passivated: 1, failed: 0 },
  })
  expect(node.audit()).toMatchObject({ isBalanced: true, actors: 0, deadLetters: {} })
})

test('each message resets the idle time', async () => {
  await using node = await startTestNode()
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  for (let value = 1; value <= 10; value++) {
    expect(await ada.ask('note', value)).toBe(value)
    await node.advance(900)
  }
  expect(diary.filter(({ what }) => what === 'state')).toHaveLength(1)
})

test('runs no timer without active entities', async () => {
  await using node = await startTestNode()
  node.entity(clerk, 'ada', { idleMs: 1_000 }).tell('note', 1)
  await node.advance(5_000)
  expect(node.runtime.host.timers.count).toBe(0)
})

type Clerk = RefOf<typeof clerk>

const reasons: readonly [string, (ada: Clerk, node: TestNode) => void, ((ada: Clerk) => void)?][] = [
  ['children', (ada) => ada.tell('hire'), (ada) => ada.tell('dismiss')],
  ['timers', (ada) => ada.tell('later', 60_000)],
  ['stash', (ada) => ada.tell('aside')],
  ['watched', (ada) => void ada.watch(() => undefined)],
  [
    'watching',
    (ada, node) => ada.tell('watch', node.entity(clerk, 'bob') as unknown as Ref),
    (ada) => ada.tell('unwatch', { path: 'clerk/bob' } as never),
  ],
  ['busy', (ada) => ada.tell('ponder', new Promise<void>(() => undefined))],
]

test.each(reasons)('an entity with %s stays active, and the reason is counted', async (reason, make) => {
  await using node = await startTestNode({ strict: false })
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  make(ada, node)
  await node.advance(10_000)
  expect(isAwake(node, 'ada')).toBe(true)
  const [lru] = node.entityManager.activations.lrus()
  expect(lru?.kept.get(reason as never)).toBeGreaterThan(0)
  node.runtime.cellAt('clerk/ada')?.ref?.kill()
  ada.stop()
})

test('passivates once its children have stopped', async () => {
  await using node = await startTestNode()
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  ada.tell('hire')
  await node.advance(3_000)
  ada.tell('dismiss')
  await node.advance(3_000)
  expect(isAwake(node, 'ada')).toBe(false)
})

test('a volatile entity loses its state on passivation', async () => {
  await using node = await startTestNode()
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  expect(await ada.ask('note', 1)).toBe(1)
  await node.advance(2_000)
  expect(await ada.ask('count')).toBe(0)
})

test('the next incarnation handles messages received during passivation in order', async () => {
  await using node = await startTestNode()
  let end: () => void = () => undefined
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  node.entityManager.activations.hooks = {
    isQuiet: () => true,
    beforePassivate: () => new Promise<void>((resolve) => (end = resolve)),
  }
  await ada.ask('note', 1)
  await node.advance(1_500)
  ada.tell('note', 2)
  ada.tell('note', 3)
  end()
  await node.settle()
  expect(await ada.ask('count')).toBe(3)
  await node.advance(1_500)
  end()
  await node.settle()
  expect(isAwake(node, 'ada')).toBe(false)
  expect(await ada.ask('note', 4)).toBe(1)
})

test('stays active if persisting fails', async () => {
  await using node = await startTestNode()
  node.entityManager.activations.hooks = {
    isQuiet: () => true,
    beforePassivate: () => Promise.reject(new Error('the disk is full')),
  }
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  await ada.ask('note', 1)
  await node.advance(5_000)
  expect(await ada.ask('count')).toBe(1)
  const [lru] = node.entityManager.activations.lrus()
  expect(lru?.kept.get('unsaved')).toBeGreaterThan(0)
})

test('passivates a thousand idle entities over several turns', async () => {
  await using node = await startTestNode()
  node.entities(clerk, { idleMs: 1_000 })
  for (let key = 0; key < 5_000; key++) node.entity(clerk, `k${key}`).tell('note', key)
  await node.settle()
  expect(node.audit().actors).toBe(5_000)
  await node.advance(2_000)
  expect(node.audit()).toMatchObject({ actors: 0, handled: 5_000, isBalanced: true })
})
