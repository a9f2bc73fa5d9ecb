// Trees and pools on one node outlast their database's outage.
import { beforeEach, describe, expect, test } from 'vitest'
import { defineActor, definePool, defineSupervisor } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { diagnose } from '../../../node/service/doctor/cluster-checks.ts'
import { checkSupervision } from '../../../scenarios/testing/checkers/check-supervision.ts'
import { checkTree } from '../../../scenarios/testing/checkers/check-tree.ts'
import { LifecycleRecorder } from '../../../scenarios/testing/history/lifecycle-recorder.ts'
import { ThreadedConsole } from '../../node/commands/threads/threaded-console.ts'
import {
  backoff,
  client,
  counter,
  database,
  groupShop,
  keyedPool,
  load,
  ownShop,
  placedPool,
  placedShop,
  reset,
  shop,
} from './actors.ts'

beforeEach(reset)
const start = (options = {}) => startTestNode({ threads: 2, load, ...options })

async function restartInOutage(node, definition) {
  const root = await node.spawn(definition, { name: 'shop', place: { thread: 1 } })
  Object.assign(database, { isDown: true, log: [] })
  root.kill()
  await node.advance(60_000)
  return root
}

test('a restarted pool serves although its first worker cannot start', async () => {
  await using node = await start({ threads: 0 })
  const worker = defineActor('worker', {
    started({ path }) {
      if (database.isDown && path.endsWith('1')) throw new Error('connection refused')
    },
    on: { job: ({ path }) => path },
  })
  const pool = await node.spawn(definePool('pool', { worker, size: 2 }), 'pool')
  database.isDown = true
  pool.kill()
  await node.advance(1_000)
  expect(await pool.ask('job')).toBe('pool/worker-2')
})

test('the checkers accept a waiting tree and a pool that replaces its workers', async () => {
  await using node = await start({ threads: 0 })
  const { history } = new LifecycleRecorder(node.runtime)
  const children = [
    { name: 'link', actor: client, backoff },
    { name: 'till', actor: client },
  ]
  const roots = [
    await node.spawn(defineSupervisor('tree', { strategy: 'rest-for-one', children })),
    await node.spawn(keyedPool),
  ]
  database.isDown = true
  for (const root of roots) root.kill()
  await node.advance(60_000)
  database.isDown = false
  await node.advance(10_000)
  expect([checkTree(history), checkSupervision(history, true)]).toMatchObject([
    { holds: true },
    { holds: true },
  ])
})

describe.each([shop, groupShop, placedShop, ownShop])('$name', (definition) => {
  test('rejects a first spawn', async () => {
    await using node = await start()
    database.isDown = true
    await expect(node.spawn(definition, 'shop')).rejects.toMatchObject({ code: 'start-failed' })
  })

  test('keeps its start order, states and mail while it waits and moves', async () => {
    await using node = await start()
    const root = await restartInOutage(node, definition)
    node.lookup('shop/first').tell('add')
    node.lookup('shop/till').tell('job')
    await node.move(root, { thread: 2 })
    database.isDown = false
    await node.advance(backoff.maxMs + 250)
    expect(database.log).toEqual(['+link', '+till', 'job'])
    expect(await node.lookup('shop/first').ask('add')).toBe(2)
  })

  test('stops at once while it waits', async () => {
    await using node = await start()
    const root = await restartInOutage(node, definition)
    const causes = []
    root.watch(({ cause }) => causes.push(cause))
    root.stop()
    await node.advance(1)
    expect(causes).toEqual(['stopped'])
  })
})

test.each([keyedPool, placedPool])(
  "$name keeps a key's jobs in order until its worker is back",
  async (definition) => {
    await using node = await start()
    const pool = await restartInOutage(node, definition)
    for (const line of 'abc') pool.tell('job', line)
    await node.advance(10_000)
    expect(await pool.ask('poolStatus')).toMatchObject({
      pending: 3,
      workers: [{ status: 'restarting' }, { status: 'restarting' }],
    })
    await node.move(pool, { thread: 2 })
    database.isDown = false
    for (const line of 'defghi') {
      pool.tell('job', line)
      await node.advance(1_000)
    }
    expect(database.log.filter((line) => !line.startsWith('+')).join('')).toBe('abcdefghi')
  },
)

test.each([
  [{}, 'restarting'],
  [{ intensity: 3 }, 'restarting'],
  [{ directives: [{ error: Error, directive: 'stop' }] }, 'stopped'],
])('with %j, a failing worker is %s', async (supervision, status) => {
  await using node = await start({ threads: 0 })
  const pool = await node.spawn(definePool('pool', { worker: counter, size: 2, supervision }), 'pool')
  for (let count = 0; count < 4; count++) node.lookup('pool/worker-1').tell('crash')
  await node.settle()
  expect((await pool.ask('poolStatus')).workers.map((worker) => worker.status)).toEqual([status, undefined])
  expect(await new ThreadedConsole(node).data('why pool')).toMatchObject({
    problems: [expect.stringMatching(/worker-1.*a bug/)],
  })
  const results = await Promise.allSettled([pool.ask('add'), pool.ask('add')])
  expect(results.map((result) => result.value)).toEqual([1, 2])
})

test.each(['crash', 'thread loss'])(
  'doctor lists a root given up after a %s until it is spawned again',
  async (event) => {
    await using node = await start()
    const findings = async () =>
      diagnose({
        atMs: 0,
        nodes: await node.admin.nodes(),
        mostRestarted: [],
        mostWaiting: [],
        unplacedRoots: undefined,
      }).filter(({ check }) => check === 'supervision')
    const root = await node.spawn(client, { name: 'lone', place: { thread: 1 } })
    database.isDown = true
    if (event === 'crash') root.tell('job')
    else node.killThread(1)
    await node.advance(20_000)
    expect(await findings()).toMatchObject([
      { message: expect.stringMatching(/^lone was given up.*connection refused/) },
    ])
    database.isDown = false
    await node.spawn(client, { name: 'lone', place: { thread: 2 } })
    expect(await findings()).toEqual([])
    const [{ statistics }] = await node.admin.nodes()
    expect(statistics.threads.reduce((sum, { givenUp }) => sum + givenUp.total, 0)).toBe(1)
  },
)

test("a listed child's rule applies after a move", async () => {
  await using node = await start()
  await node.move(await node.spawn(shop, { name: 'shop', place: { thread: 1 } }), { thread: 2 })
  for (const message of ['add', 'crash']) node.lookup('shop/first').tell(message)
  expect(await node.lookup('shop/first').ask('add')).toBe(2)
})

test.each([0, 2])(
  'with %i threads, restart returns a stopped child to its place in the list',
  async (threads) => {
    await using node = await start({ threads })
    const shell = new ThreadedConsole(node)
    await node.spawn(groupShop, 'shop')
    await shell.run('stop shop/first')
    expect(await shell.data('restart shop/first')).toMatchObject({ path: 'shop/first', status: 'running' })
    expect(await shell.data('restart shop/other')).toMatchObject({ code: 'actor-unknown' })
    reset()
    node.lookup('shop/first').kill()
    await node.advance(1)
    expect(database.log).toEqual(['+link', '+till'])
  },
)
