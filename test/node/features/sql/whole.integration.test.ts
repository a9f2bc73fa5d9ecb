// Under constant transfers, every sum over the accounts is 0: in one thread, with workers, and on three nodes with kills.
import { expect, test, vi } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { outOfContext } from '../../../../runtime/cell/context.ts'
import { Lock } from '../../../../runtime/durable/transaction/lock.ts'
import { EngineClient } from '../../../../node/features/sql/engine/engine-client.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { account, app, customer } from './clinic.ts'

const load = [new URL('clinic.ts', import.meta.url).pathname]
const sums = Number(process.env['TEST_RUNS'] ?? 40)

/** @returns each sum with its time */
async function run(
  seed: number,
  names: string[],
  threads: number,
  read = 'balance',
): Promise<[number, number][]> {
  await using cluster = new TestCluster({ seed, journal: 'disk' })
  await cluster.startAll(names, { load, threads })
  await cluster.through(cluster.appsStarted())
  const { node } = cluster.node('a')
  const sleep = (ms: number) =>
    new Promise<void>((resolve) => void cluster.clock.alarm(cluster.clock.now() + ms, resolve))
  const seen: [number, number][] = []
  let [turn, transfers] = [0, 0]
  const transfer = async (): Promise<void> => {
    while (seen.length < sums) {
      const refs = [turn++ % 13, 13 + ((turn * 7) % 11)].map((key) => node.entity(account, `k${key}`))
      const move = async (from: any, to: any) => void (await from.ask('add', -5), await to.ask('add', 5))
      await node.transact(refs, move).then(
        () => transfers++,
        () => sleep(50),
      )
      await sleep(1 + (turn % 3))
    }
  }
  const add = async (): Promise<void> => {
    for (let tries = 0; seen.length < sums; tries++) {
      expect(tries).toBeLessThan(2 * sums)
      if (names.length > 1 && tries === sums / 2) cluster.kill('c')
      const rows = await (node.apps as any).call(read, {}).catch((fault) => {
        if (names.length === 1 || !/timeout|incomplete|unavailable/.test(fault.code)) throw fault
      })
      if (rows !== undefined) seen.push([rows[0].sum, cluster.clock.now()])
      await sleep(7)
    }
  }
  await (node.apps as any).describe(read)
  await cluster.through(Promise.all([add(), transfer(), transfer(), transfer()]), 3_600_000)
  expect(transfers).toBeGreaterThan(sums)
  return seen
}

const reads = ['balance', 'indexed balance']

test.each(
  reads.flatMap((read) => [
    { read, names: ['a'], threads: 0 },
    { read, names: ['a'], threads: 2 },
    { read, names: ['a', 'b', 'c'], threads: 0 },
    { read, names: ['a', 'b', 'c'], threads: 1 },
  ]),
)('no $read shows half a transfer on $names with $threads workers', async ({ read, names, threads }) => {
  expect((await run(1, names, threads, read)).filter(([sum]) => sum !== 0)).toEqual([])
})

async function bank(read = 'balance') {
  const node: any = await startTestNode({ apps: [app] })
  const move = async (from: any, to: any) => void (await from.ask('add', -5), await to.ask('add', 5))
  const transfer = (...keys: string[]) =>
    node.transact(
      keys.map((key) => node.entity(account, key)),
      move,
    )
  const sum = async (): Promise<number> => {
    const rows = node.apps.call(read, {})
    await node.advance(3_000)
    return (await rows)[0].sum
  }
  await node.apps.describe(read)
  // A test node answers although its time stands still.
  expect(await node.apps.call(read, {})).toEqual([{ sum: 0 }])
  return { node, transfer, sum, [Symbol.asyncDispose]: () => node[Symbol.asyncDispose]() }
}

test('half a transfer is not shown when it falls between the list of changes and their states', async () => {
  await using opened = await bank()
  const { node, transfer, sum } = opened
  await transfer('a', 'b')
  const { walk } = await node.queries.changeSources()
  const page = walk.page.bind(walk)
  let turns = 0
  walk.page = async (request: unknown) => {
    if (turns++ < 2) await outOfContext(() => transfer('a', `c${turns}`))
    return await page(request)
  }
  expect(await sum()).toBe(0)
  expect(turns).toBeGreaterThan(2)
})

test('a statement that arrives during a round sees the writes before it', async () => {
  await using opened = await bank()
  const { node, sum } = opened
  const { changes } = await node.queries.changeSources()
  const find = changes.find.bind(changes)
  const late: Promise<any>[] = []
  changes.find = async (...request: unknown[]) => {
    const found = await find(...request)
    if (late.length < 6)
      await outOfContext(async () => {
        await node.entity(account, `k${late.length}`).ask('add', 1)
        late.push(node.apps.call('balance', {}))
      })
    return found
  }
  await sum()
  expect(late).toHaveLength(6)
  for (const [earlier, rows] of (await Promise.all(late)).entries())
    expect(rows[0].sum).toBeGreaterThan(earlier)
})

/** Each delays the commit of the side that is only prepared. */
const delays = {
  message(later: (run: () => void) => void): Disposable {
    const { take } = Lock.prototype
    return vi.spyOn(Lock.prototype, 'take').mockImplementation(async function (this: Lock, step, envelope) {
      if (step.type === 'commit') await new Promise<void>(later)
      return await take.call(this, step, envelope)
    })
  },
  write(later: (run: () => void) => void, journal: any): Disposable {
    const append = journal.append.bind(journal)
    return vi.spyOn(journal, 'append').mockImplementation((record: any, done: unknown) => {
      if (record.id !== 'account/b' || record.seq !== 2) return append(record, done)
      const late = { ...record, body: new Uint8Array(record.body) }
      later(() => append(late, done))
    })
  },
}

test.each(reads.flatMap((read) => Object.keys(delays).map((delay) => [read, delay])))(
  'half a transfer is not shown by %s while one side is decided and the %s of the other is late',
  async (read, delay) => {
    await using opened = await bank(read)
    const { node, transfer, sum } = opened
    const later = (run: () => void): void => void node.clock.alarm(node.clock.now() + 1_500, run)
    using _ = delays[delay](later, node.runtime.host.durability.journal)
    const transferring = transfer('a', 'b')
    await node.advance(10)
    expect(await sum()).toBe(0)
    await transferring
  },
)

test('a test node answers a sum after a transfer although its time stands still', async () => {
  await using opened = await bank('indexed balance')
  for (const key of ['b', 'c', 'd']) {
    await opened.transfer('a', key)
    expect(await opened.node.query(account, { sum: 'balance' })).toMatchObject({ sum: 0 })
  }
})

test('an erased entity leaves the copy of another node', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const [a, b] = (await cluster.startAll(['a', 'b', 'c'], { load })).map(({ node }): any => node)
  await cluster.through(cluster.appsStarted())
  for (const name of ['balance', 'erase']) await a.apps.describe(name)
  for (const key of ['one', 'two']) await cluster.through(a.entity(account, key).ask('add', 5))
  expect(await cluster.through(b.apps.call('balance', {}))).toEqual([{ sum: 10 }])
  using call = vi.spyOn(EngineClient.prototype, 'call')
  await cluster.through(a.apps.call('erase', { actor: 'account/one' }))
  await cluster.advance(100)
  expect(call).toHaveBeenCalledWith('apply', [{ table: 'account', replaced: ['one'], cells: [] }])
  await cluster.advance(31_000)
  expect(call).toHaveBeenCalledWith('rewrite', ['account'])
  expect(await cluster.through(b.apps.call('balance', {}))).toEqual([{ sum: 5 }])
})

test('after a failover, a copy reads only the entities that differ', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const [a] = (await cluster.startAll(['a', 'b', 'c'], { load })).map(({ node }): any => node)
  await cluster.through(cluster.appsStarted())
  await a.apps.describe('statement')
  const ask = (key: number, name: string, payload?: unknown) =>
    cluster.through(a.entity(customer, `c${key}`).ask(name, payload, { retry: true }))
  const names = async (): Promise<unknown> =>
    (
      await cluster.through<any>(
        a.apps.call('statement', { parts: ['select _key as key, name from customer'] }),
      )
    )
      .map((row) => `${row.key} ${row.name}`)
      .toSorted()
  const model = new Map(Array.from({ length: 30 }, (_, key) => [key, 'old']))
  for (const [key, name] of model) await ask(key, 'set', { name })
  await names()
  for (const key of [1, 2, 3]) await ask(key, 'set', { name: model.set(key, 'before').get(key) })
  for (const key of [4, 5, 6]) await ask(key, 'close').then(() => model.delete(key))
  cluster.kill('c')
  for (const key of [7, 8, 9, 30]) await ask(key, 'set', { name: model.set(key, 'after').get(key) })
  const { walk } = await a.queries.changeSources()
  using page = vi.spyOn(walk, 'page')
  await cluster.advance(15_000)
  expect(await names()).toEqual(Array.from(model, ([key, name]) => `c${key} ${name}`).toSorted())
  const reads = page.mock.calls.map(([request]: any) => request).filter(({ onlyHeads }) => !onlyHeads)
  // A takeover gives new heads to the lost node's third of the entities.
  expect(reads.filter(({ paths }) => paths === undefined)).toEqual([])
  expect(new Set(reads.flatMap(({ paths }) => paths)).size).toBeLessThan(22)
})

test('a seed repeats exactly', async () => {
  expect(await run(2, ['a'], 1)).toEqual(await run(2, ['a'], 1))
})
