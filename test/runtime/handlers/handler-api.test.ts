// The handler API in the test kit: on one thread, across threads and across nodes.
import { describe, expect, test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { startTestNode } from '../../../scenarios/testing/test-node.ts'
import { recorder, worker } from './actors.ts'
import { handlerApiContract, load } from './contract.ts'

async function openNode(threads) {
  const node = await startTestNode({ threads, load })
  return {
    node,
    place: threads === 0 ? 'auto' : { thread: 1 },
    destination: { thread: 2 },
    pause: () => node.advance(1),
    run: (work) => work,
    [Symbol.asyncDispose]: () => node[Symbol.asyncDispose](),
  }
}

async function openCluster(threads) {
  const cluster = new TestCluster()
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], { load, threads })
  // Imports take real time, which must not pass as virtual time.
  await import('../../../node/commands/create-admin.ts')
  await import('../../../node/commands/command-server.ts')
  return {
    node,
    place: { node: 'b' },
    destination: { node: 'c' },
    pause: () => new Promise((resolve) => cluster.clock.alarm(cluster.clock.now() + 10, resolve)),
    run: (work) => cluster.through(work),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

describe('on one thread', () => {
  handlerApiContract(() => openNode(0), { moves: false })
})
describe('across threads', () => {
  handlerApiContract(() => openNode(2), { moves: true })
})
describe('across nodes', () => {
  handlerApiContract(() => openCluster(1), { moves: true, isRemote: true })
})

test('a handler drains another node, and hears it drain and leave', async () => {
  await using cluster = new TestCluster()
  await import('../../../node/commands/create-admin.ts')
  await import('../../../node/commands/command-server.ts')
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], { load, threads: 1 })
  const log = await cluster.through(node.spawn(recorder, 'recorder'))
  const ref = await cluster.through(node.spawn(worker, { place: { thread: 1 } }))
  await cluster.through(ref.ask('subscribe', { to: 'membership' }))
  await cluster.through(ref.ask('admin', ['drain', 'c'], { timeoutMs: 60_000 }))
  cluster.kill('c')
  await cluster.advance(20_000)
  expect((await cluster.through(log.ask('all'))).slice(-2)).toEqual(['changed c', 'left c'])
})

test('accepts applies to an external payload that was queued during a move', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await cluster.startAll(['a', 'b'], { load, threads: 1 })
  const ref = await cluster.through(b.node.spawn(worker, { name: 'worker', place: 'main' }))
  await b.node.admin.suspend(ref)
  const reply = a.node
    .lookup('worker')
    .ask('add', 'x', { timeoutMs: 60_000, isExternal: true })
    .catch((fault) => fault.code)
  await cluster.advance(500)
  await cluster.through(b.node.move(ref, { thread: 1 }))
  await b.node.admin.resume(ref)
  expect(await cluster.through(reply)).toBe('payload-refused')
})
