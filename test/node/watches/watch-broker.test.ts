// Tests that the broker notifies each watcher once.
import { describe, expect, test } from 'vitest'
import { WatchBroker } from '../../../node/watches/watch-broker.ts'
import { NEVER_EXISTED, STOPPED } from '../../../runtime/lifecycle/exit.ts'
import type { RemoteWatcher } from '../../../node/watches/watch-broker.ts'

const ada: RemoteWatcher = { path: 'ada' }
const bob: RemoteWatcher = { path: 'bob' }
const program: RemoteWatcher = { thread: 2, id: 1 }

function make(): { broker: WatchBroker; observed: string[]; told: unknown[][] } {
  const observed: string[] = []
  const told: unknown[][] = []
  const broker = new WatchBroker({
    observe: (path) => void observed.push(path),
    tell: (watcher, path, exit) => void told.push([watcher, path, exit.cause]),
  })
  return { broker, observed, told }
}

test('subscribes once and notifies each watcher once, in order', () => {
  const { broker, observed, told } = make()
  for (const watcher of [ada, program, bob, ada, program]) broker.watch('target', watcher)
  expect([observed, broker.count]).toEqual([['target'], 3])
  broker.ended('target', STOPPED)
  broker.ended('target', NEVER_EXISTED)
  expect(told).toEqual([ada, program, bob].map((watcher) => [watcher, 'target', 'stopped']))
  expect(broker.count).toBe(0)
})

test('a new watch after an exit observes the next incarnation', () => {
  const { broker, observed, told } = make()
  broker.watch('target', ada)
  broker.ended('target', STOPPED)
  broker.watch('target', ada)
  broker.ended('target', NEVER_EXISTED)
  expect(observed).toEqual(['target', 'target'])
  expect(told.map(([, , cause]) => cause)).toEqual(['stopped', NEVER_EXISTED.cause])
})

test('reports an already ended actor during the watch call', () => {
  const told: unknown[] = []
  const broker: WatchBroker = new WatchBroker({
    observe: (path) => broker.ended(path, NEVER_EXISTED),
    tell: (watcher) => void told.push(watcher),
  })
  broker.watch('target', ada)
  expect([told, broker.count]).toEqual([[ada], 0])
})

test('identifies callbacks by both thread and id', () => {
  const { broker, told } = make()
  for (const watcher of [
    { thread: 1, id: 1 },
    { thread: 1, id: 2 },
    { thread: 2, id: 1 },
  ])
    broker.watch('target', watcher)
  broker.unwatch('target', { thread: 1, id: 1 })
  broker.ended('target', STOPPED)
  expect(told.map(([watcher]) => watcher)).toEqual([
    { thread: 1, id: 2 },
    { thread: 2, id: 1 },
  ])
})

test('unwatch affects only that watcher', () => {
  const { broker, told } = make()
  broker.watch('target', ada)
  broker.watch('target', bob)
  broker.unwatch('target', ada)
  broker.unwatch('target', program)
  broker.unwatch('nobody', ada)
  broker.ended('target', STOPPED)
  expect(told).toEqual([[bob, 'target', 'stopped']])
})

test('a watch on a later claim gets the earlier exit only if there is no successor', () => {
  const observed: unknown[] = []
  const told: unknown[] = []
  const broker = new WatchBroker({
    observe: (_path, last) => void observed.push(last?.cause),
    tell: (watcher) => void told.push(watcher),
  })
  broker.watch('target', ada)
  broker.watch('target', bob, 2)
  broker.ended('target', STOPPED, 1)
  expect([told, observed]).toEqual([[ada], [undefined, 'stopped']])
  broker.watch('target', ada, 3)
  broker.ended('target', STOPPED)
  expect(told).toEqual([ada, bob, ada])
})

test('notifies watchers of the same or an earlier claim', () => {
  const { broker, told } = make()
  broker.watch('target', ada)
  broker.watch('target', bob, 2)
  broker.watch('target', program, 1)
  broker.ended('target', STOPPED, 2)
  expect(told.map(([watcher]) => watcher)).toEqual([ada, bob, program])
})

describe('cleanup', () => {
  test('of a thread removes its callback watches but not its actor watches', () => {
    const { broker, told } = make()
    broker.watch('one', program)
    broker.watch('two', program)
    broker.watch('two', ada)
    broker.forgetThread(2)
    expect(broker.count).toBe(1)
    broker.ended('one', STOPPED)
    broker.ended('two', STOPPED)
    expect(told).toEqual([[ada, 'two', 'stopped']])
  })

  test('of ended actors removes only their watches', () => {
    const { broker, told } = make()
    for (const watcher of [ada, bob, program]) broker.watch('target', watcher)
    broker.forgetActors((path) => path === 'ada')
    broker.ended('target', STOPPED)
    expect(told.map(([watcher]) => watcher)).toEqual([bob, program])
  })
})

test('lists the watched paths', () => {
  const { broker } = make()
  for (const path of ['a', 'a/b', 'c']) broker.watch(path, ada)
  broker.unwatch('c', ada)
  expect(broker.watched(() => true)).toEqual(['a', 'a/b'])
  expect(broker.watched((path) => path.includes('/'))).toEqual(['a/b'])
})
