// Tests that each watcher is taken from the table once, by the exit that concerns it.
import { expect, test } from 'vitest'
import { WatchTable } from '../../../../node/hosting/death-watch/watch-table.ts'
import { NEVER_EXISTED, STOPPED } from '../../../../runtime/protocol/exit.ts'

const ada = { path: 'ada' }
const bob = { path: 'bob' }
const program = { thread: 2, id: 1 }

test('needs one reporter per path, and yields each watcher once, in order', () => {
  const table = new WatchTable()
  const isFirst = [ada, program, bob, ada, program].map((watcher) => table.add('target', watcher))
  expect([isFirst, table.count]).toEqual([[true, false, false, false, false], 3])
  expect(table.takeEnded('target', STOPPED)).toEqual([ada, program, bob])
  expect([table.takeEnded('target', STOPPED), table.list()]).toEqual([[], []])
  expect(table.add('target', ada)).toBe(true)
})

test('identifies callbacks by thread and id, and a node by its number alone', () => {
  const table = new WatchTable()
  const watchers = [1, 2, -3].flatMap((thread) => [1, 2].map((id) => ({ thread, id })))
  for (const watcher of watchers) table.add('target', watcher)
  expect(table.remove(table.get('target'), { thread: 1, id: 1 })).toBe(false)
  expect(table.takeEnded('target', STOPPED)).toEqual([...watchers.slice(1, 4), { thread: -3, id: 2 }])
})

test('forgets a path with its last watcher', () => {
  const table = new WatchTable()
  table.add('target', ada)
  const watched = table.get('target')
  expect([table.remove(watched, bob), table.remove(watched, ada), table.list()]).toEqual([false, true, []])
})

test('a watch on a later claim outlasts the exit of an earlier one, and needs a new reporter', () => {
  const table = new WatchTable()
  table.add('target', ada)
  table.add('target', program, 1)
  table.add('target', bob, 2)
  table.get('target').reporter = { thread: 1, id: 1, claim: 1 }
  expect(table.takeEnded('target', STOPPED, 1)).toEqual([ada, program])
  expect([table.get('target').reporter, table.claimFor('target')]).toEqual([undefined, 2])
  expect(table.takeEnded('target', STOPPED)).toEqual([bob])
})

test('never-existed applies only to watchers that preceded the request', () => {
  const table = new WatchTable()
  table.add('target', ada)
  table.add('target', bob)
  expect([1, 2].map(() => table.takeEnded('target', NEVER_EXISTED))).toEqual([[ada], [bob]])
})
