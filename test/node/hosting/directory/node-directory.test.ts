// Tests exactly-once watch notifications across threads, including thread losses.
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { homeless } from '../threads/fixtures/empty-cluster-directory.ts'
import { nameTaken } from '../../../../node/hosting/directory/home-table.ts'
import { tenant } from '../threads/fixtures/hosted-actors.ts'
import type { Exit, Ref } from 'troupe'
import type { TestNode, TestNodeOptions } from 'troupe/testing'

const file = new URL('../threads/fixtures/hosted-actors.ts', import.meta.url).href

function start(options: TestNodeOptions = {}): Promise<TestNode> {
  return startTestNode({ threads: 2, load: [file], ...options })
}

/** Exit causes received by a callback on the main thread. */
function hearing(ref: Pick<Ref, 'watch'>): Exit['cause'][] {
  const heard: Exit['cause'][] = []
  ref.watch(({ cause }) => void heard.push(cause))
  return heard
}

test('notifies actors and callbacks on all threads once', async () => {
  await using node = await start()
  const target = await node.spawn(tenant, { name: 'target', restart: 'temporary', place: { thread: 1 } })
  const watchers = await Promise.all(
    [0, 1, 2].map((thread) => node.spawn(tenant, { name: `watcher-${thread}`, place: { thread } })),
  )
  const heard = [hearing(target), hearing(target)]
  for (const watcher of watchers) {
    watcher.tell('watch', target)
    watcher.tell('watch', target)
  }
  await node.settle()
  target.kill()
  await node.settle()
  for (const watcher of watchers)
    expect(await watcher.ask('notes')).toEqual([{ path: 'target', cause: 'killed' }])
  expect(heard).toEqual([['killed'], ['killed']])
})

test('a late watcher receives the exit from any thread', async () => {
  await using node = await start()
  const target = await node.spawn(tenant, { name: 'target', place: { thread: 1 } })
  await target.ask('notes')
  target.stop()
  await node.settle()
  const watcher = await node.spawn(tenant, { name: 'watcher', place: { thread: 2 } })
  watcher.tell('watch', target)
  const heard = hearing(target)
  await node.settle()
  expect(heard).toEqual(['stopped'])
  expect(await watcher.ask('notes')).toEqual([{ path: 'target', cause: 'stopped' }])
})

test('sends no notification after unwatch', async () => {
  await using node = await start()
  const target = await node.spawn(tenant, { name: 'target', place: { thread: 1 } })
  const heard: unknown[] = []
  const unsubscribe = target.watch((exit) => void heard.push(exit))
  await node.settle()
  unsubscribe()
  target.stop()
  await node.settle()
  expect(heard).toEqual([])
})

test('notifies watchers of a remote child when its parent ends', async () => {
  await using node = await start()
  const parent = await node.spawn(tenant, { name: 'parent', place: { thread: 1 } })
  const watcher = await node.spawn(tenant, { name: 'watcher', place: { thread: 2 } })
  const child = await parent.ask('raise', 'child')
  watcher.tell('watch', child)
  await node.settle()
  await node.move(parent, { thread: 0 })
  parent.stop()
  await node.settle()
  expect(await watcher.ask('notes')).toMatchObject([{ path: 'parent/child' }])
})

test('a thread loss reports exits only for children and roots that do not respawn', async () => {
  await using node = await start()
  const parent = await node.spawn(tenant, { name: 'parent', restart: 'transient', place: { thread: 1 } })
  const child = await parent.ask('raise', 'child')
  const gone = await node.spawn(tenant, { name: 'gone', restart: 'temporary', place: { thread: 1 } })
  const elsewhere = await node.spawn(tenant, { name: 'elsewhere', place: { thread: 2 } })
  const heard = [parent, child, gone, elsewhere].map((ref) => hearing(ref))
  await node.settle()
  node.killThread(1)
  await node.settle()
  expect(heard).toEqual([[], ['node-lost'], ['node-lost'], []])
  // It has come back, and is watched as before.
  expect(await parent.ask('notes')).toEqual([])
  parent.stop()
  await node.settle()
  expect(heard[0]).toEqual(['stopped'])
})

test('removes the watches of a lost thread', async () => {
  await using node = await start()
  const target = await node.spawn(tenant, { name: 'target', place: { thread: 2 } })
  const watcher = await node.spawn(tenant, { name: 'watcher', restart: 'permanent', place: { thread: 1 } })
  watcher.tell('watch', target)
  await node.settle()
  node.killThread(1)
  await node.settle()
  target.stop()
  await node.settle()
  expect(await watcher.ask('notes')).toEqual([])
})

test('notifies watchers of a child if the source thread is lost during a move', async () => {
  let isSlow = false
  await using node: TestNode = await start({
    delayMs: () => (isSlow ? 50 : 1),
    failpoint: (_thread, step) => {
      // The root arrives, but the source dies before its report does.
      if (step === 'quiesced') {
        isSlow = true
        void Promise.resolve().then(() => {
          isSlow = false
        })
      }
      if (step === 'committed') node.killThread(2)
    },
  })
  const spawned = node.spawn(tenant, { name: 'a', place: { thread: 2 } })
  await node.advance(10)
  const ref = await spawned
  const heard = hearing(refAt(node.runtime.host, 'a/nobody'))
  const moved = node.move(ref, { thread: 1 }).catch((fault: unknown) => Object(fault).code)
  await node.advance(200)
  expect([await moved, heard]).toEqual(['thread-lost', ['never-existed']])
  const notes = ref.ask('notes')
  await node.advance(10)
  expect(await notes).toEqual([])
  expect(node.coordinator!.slotOf(node.coordinator!.directory.homes.get('a')!.thread)).toBe(1)
})

test('observes an actor locally if it starts here while watched through a peer', async () => {
  await using node = await start()
  const { directory } = node.coordinator!
  const elsewhere = { top: 'target', thread: -5, epoch: 1 }
  directory.clusterDirectory = { ...homeless, seek: (_path, answer) => answer(elsewhere) }
  const heard = hearing(refAt(node.runtime.host, 'target'))
  await node.settle()
  // The peer may forward the request back here, so neither node would respond.
  directory.clusterDirectory = undefined
  const target = await node.spawn(tenant, { name: 'target', place: { thread: 1 } })
  await node.settle()
  expect(heard).toEqual([])
  target.stop()
  await node.settle()
  expect(heard).toEqual(['stopped'])
})

test('delivers messages awaiting a cluster lookup to a root that starts here', async () => {
  await using node = await start()
  const { directory } = node.coordinator!
  directory.clusterDirectory = { ...homeless, resolve: () => undefined }
  const replies: unknown[] = []
  void refAt(node.runtime.host, 'target')
    .ask('notes')
    .then((reply) => replies.push(reply))
  await node.settle()
  await node.spawn(tenant, { name: 'target', place: { thread: 1 } })
  await node.settle()
  directory.clusterDirectory = undefined
  expect(replies).toEqual([[]])
})

test('a watch during a pending claim observes the new incarnation', async () => {
  await using node = await start()
  const { directory } = node.coordinator!
  const former = await node.spawn(tenant, { name: 'target', restart: 'temporary', place: { thread: 1 } })
  former.kill()
  await node.settle()
  const { promise, resolve } = Promise.withResolvers<number>()
  directory.clusterDirectory = { ...homeless, claim: () => promise }
  const spawned = node.spawn(tenant, { name: 'target', place: { thread: 1 } })
  const heard = [hearing(former), hearing(refAt(node.runtime.host, 'target/nobody'))]
  await node.settle()
  expect(heard).toEqual([[], []])
  resolve(2)
  const target = await spawned
  await node.settle()
  expect(heard).toEqual([[], ['never-existed']])
  target.stop()
  await node.settle()
  expect(heard).toEqual([['stopped'], ['never-existed']])
})

test('a watch during a failed claim receives the previous exit', async () => {
  await using node = await start()
  const { directory } = node.coordinator!
  const former = await node.spawn(tenant, { name: 'target', restart: 'temporary', place: { thread: 1 } })
  former.kill()
  await node.settle()
  const { promise, reject } = Promise.withResolvers<number>()
  directory.clusterDirectory = { ...homeless, claim: () => promise }
  const spawned = node.spawn(tenant, { name: 'target', place: { thread: 1 } })
  const heard = hearing(former)
  await node.settle()
  expect(heard).toEqual([])
  reject(nameTaken('target'))
  await expect(spawned).rejects.toMatchObject({ code: 'name-taken' })
  await node.settle()
  expect(heard).toEqual(['killed'])
})

test('a peer watching a newer claim does not receive the previous exit', async () => {
  await using node = await start()
  const { directory, rootHost } = node.coordinator!
  const former = await node.spawn(tenant, { name: 'target', restart: 'temporary', place: { thread: 1 } })
  former.kill()
  await node.settle()
  const answers: (() => void)[] = []
  directory.clusterDirectory = {
    ...homeless,
    seek: (_path, answer) => void answers.push(() => answer(undefined)),
    claimOf: () => 1,
    lastClaim: () => 1,
  }
  const told: string[] = []
  rootHost.endpoint.control = (thread: number, verb: string) => void told.push(`${thread} ${verb}`)
  const heard = hearing(former)
  await node.settle()
  directory.watches.watchFor(-5, { path: 'target', id: 1, claim: 1 })
  directory.watches.watchFor(-6, { path: 'target', id: 1, claim: 2 })
  answers.shift()?.()
  await node.settle()
  expect([heard, told, answers.length]).toEqual([['killed'], ['-5 ended'], 1])
})

test('reports an actor that starts and ends here during a cluster lookup', async () => {
  await using node = await start()
  const { directory } = node.coordinator!
  directory.clusterDirectory = { ...homeless, seek: () => undefined }
  const heard = hearing(refAt(node.runtime.host, 'target'))
  await node.settle()
  const target = await node.spawn(tenant, { name: 'target', place: { thread: 1 } })
  await node.settle()
  target.stop()
  await node.settle()
  expect(heard).toEqual(['stopped'])
})

test('reports the exit of a root that ends during a move, not that of its successor', async () => {
  await using node = await start()
  const { directory } = node.coordinator!
  const target = await node.spawn(tenant, { name: 'target', place: { thread: 1 } })
  directory.homes.get('target')!.state = 'moving'
  const heard = hearing(target)
  await node.settle()
  directory.clusterDirectory = {
    ...homeless,
    seek: (path, answer) => answer({ top: path, thread: -5, epoch: 9 }),
  }
  target.stop()
  await node.settle()
  expect(heard).toEqual(['stopped'])
})
