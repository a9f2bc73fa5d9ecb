// The handler API with real worker threads, journals, sockets and processes.
import { spawnSync } from 'node:child_process'
import { setTimeout } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { startNode } from '../../../index.ts'
import {
  addressesOf,
  passphrase,
  SystemClusterFixture,
  until,
} from '../../node/cluster/fixtures/system-cluster.ts'
import { handlerApiContract, load } from './contract.ts'

const realTime = { pause: () => setTimeout(20), run: (work) => work }

async function openThreads() {
  const stack = new AsyncDisposableStack()
  const { folder } = stack.use(await SystemClusterFixture.open())
  const node = stack.use(await startNode({ threads: 1, threadStallMs: 60_000, load, journal: folder }))
  const places = { place: { thread: 1 }, destination: { thread: 0 } }
  return { ...realTime, ...places, node, [Symbol.asyncDispose]: () => stack.disposeAsync() }
}

async function openCluster() {
  const stack = new AsyncDisposableStack()
  const fixture = stack.use(await SystemClusterFixture.open())
  const start = async (name, seeds) => {
    const cluster = { folder: fixture.folderOf(name), passphrase, seeds }
    return stack.use(await startNode({ name, load, cluster, journal: fixture.folderOf(`${name}-journal`) }))
  }
  await fixture.found('a')
  const node = await start('a', [])
  await fixture.join('b', await fixture.token(node))
  await start('b', addressesOf(node))
  await until(node, (facts) => facts.memberByName('b')?.status === 'up')
  const places = { place: { node: 'b' }, destination: { node: 'a' } }
  return { ...realTime, ...places, node, [Symbol.asyncDispose]: () => stack.disposeAsync() }
}

describe('across threads', () => {
  handlerApiContract(openThreads, { moves: true })
})
describe('across nodes', () => {
  handlerApiContract(openCluster, { moves: true, isRemote: true })
})

test.each([0, 1])('late callbacks on thread %i spare a neighbour; other errors stay fatal', (thread) => {
  const program = new URL('late-callback-program.ts', import.meta.url).pathname
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, String(thread)], {
    encoding: 'utf8',
  })
  expect(stdout, stderr).toContain('neighbour has 41')
  expect(stderr).toContain('unrelated bug')
  expect(status).toBe(1)
})
