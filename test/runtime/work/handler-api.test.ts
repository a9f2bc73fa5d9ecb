// The handler API in the test kit: on one thread, across threads and across nodes.
import { describe } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { startTestNode } from '../../../scenarios/testing/test-node.ts'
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
  await import('../../../node/admin/api/create-admin.ts')
  await import('../../../node/admin/dispatch/command-server.ts')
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
