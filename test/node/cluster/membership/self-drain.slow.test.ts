// A node that is much slower than its peers hands over its work, and returns when it is well.
import { expect, test } from 'vitest'
import { diagnose } from '../../../../node/service/doctor/cluster-checks.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank, paths, stores } from './bank.ts'

function slowSyncs(bank, name, ms) {
  bank.diskOf(name).hook = ({ op }) =>
    op === 'sync' && ms > 0 ? { delay: pause(bank.clock, ms) } : undefined
}

async function speedFindings(bank) {
  const nodes = await bank.through(bank.node('b').node.admin.nodes())
  const findings = diagnose({ atMs: 0, nodes, mostRestarted: [], mostWaiting: [] })
  return findings.filter(({ check }) => check === 'speed').map(({ message }) => message)
}

async function pauseTwice(bank, name) {
  await bank.advance(10_000)
  for (let round = 0; round < 2; round++) {
    await bank.pause(name, 2_500)
    await bank.advance(2_500)
  }
}

test.each(['a', 'c'])('all writes are fast again 20 s after the disk of %s becomes slow', async (name) => {
  await using bank = new Bank()
  const [, b] = await bank.open()
  const sick = bank.node(name).cluster
  slowSyncs(bank, name, 2_000)
  await bank.depositFor('b', 19_000)
  expect(await bank.depositFor('b', 5_000)).toBe(1)
  expect([sick.health.status, sick.councilClient.council.role]).toEqual(['draining', 'follower'])
  expect(b.cluster.councilClient.council.voters).toHaveLength(3)
  expect([...b.cluster.facts.replicaSets()].filter(([, { inSync }]) => inSync.length < 2)).toEqual([])
  expect(await speedFindings(bank)).toEqual([expect.stringContaining(`${name} is slow: its disk takes`)])

  slowSyncs(bank, name, 0)
  await bank.advance(40_000)
  expect(sick.health.status).toBe('draining')
  await bank.advance(10_000)
  expect([bank.statuses, b.cluster.facts.lastMember]).toEqual([['ok', 'ok', 'ok'], 3])
  expect(await bank.wrongAccounts('b')).toEqual([])
})

test.each([['abc'], ['bc']])('no node drains when the disks of %s are slow', async (names) => {
  await using bank = new Bank()
  await bank.open()
  for (const name of names) slowSyncs(bank, name, 800)
  await bank.depositFor('b', 20_000)
  expect(bank.statuses).toEqual(['ok', 'ok', 'ok'])
})

test('the last node of an older version keeps its shards, so that no entity is upgraded unasked', async () => {
  await using bank = new Bank()
  const newer = { load: [new URL('../releases/v2.ts', import.meta.url).pathname] }
  const [{ cluster }] = await bank.open(['a'])
  await bank.open(['b', 'c'], () => newer)
  slowSyncs(bank, 'a', 800)
  await bank.depositFor('b', 20_000)
  expect(bank.statuses).toEqual(['ok', 'ok', 'ok'])
  expect(new Set(paths.map((path) => cluster.facts.shardOf(path).owner))).toEqual(new Set([cluster.member]))
  expect(await speedFindings(bank)).toEqual([expect.stringContaining('a is slow: its disk takes')])
  expect(await bank.deposit('b', 5_000)).toBe(1)
  expect(await bank.wrongAccounts('b')).toEqual([])
})

test('a slow database is named as the cause, and drains no node', async () => {
  await using bank = new Bank('postgres')
  await bank.open()
  bank.database.commitMs = 1_200
  await bank.advance(15_000)
  expect(bank.statuses).toEqual(['ok', 'ok', 'ok'])
  expect(await speedFindings(bank)).toEqual(Array(3).fill(expect.stringContaining('PostgreSQL takes 12')))
  bank.database.commitMs = 0
  await bank.advance(10_000)
  expect(bank.statuses).toEqual(['ok', 'ok', 'ok'])
})

test.each(stores)('%s: a third pause delays no write, and a relapse doubles the probation', async (store) => {
  await using bank = new Bank(store)
  await bank.open()
  await pauseTwice(bank, 'a')
  bank.freeze('a')
  expect(await bank.depositFor('b', 2_000)).toBe(1)
  bank.thaw('a')
  await bank.advance(48_000)
  expect(bank.statuses).toEqual(['ok', 'ok', 'ok'])
  await pauseTwice(bank, 'a')
  await bank.advance(80_000)
  expect(bank.statuses).toEqual(['draining', 'ok', 'ok'])
  await bank.advance(12_000)
  expect(bank.statuses).toEqual(['ok', 'ok', 'ok'])
  expect(await bank.wrongAccounts('b')).toEqual([])
})

test("only one node drains itself, and it does not undo an operator's drain", async () => {
  await using bank = new Bank('postgres')
  const [a, b] = await bank.open([...'abcde'])
  await pauseTwice(bank, 'a')
  await pauseTwice(bank, 'e')
  expect(bank.statuses).toEqual(['draining', 'ok', 'ok', 'ok', 'ok'])
  await bank.through(b.cluster.drain(a.cluster.member))
  await bank.advance(70_000)
  expect(bank.statuses).toEqual(['draining', 'ok', 'ok', 'ok', 'ok'])
})

test('a drained node returns at once when it is needed as a mirror', async () => {
  await using bank = new Bank()
  await bank.open()
  await pauseTwice(bank, 'c')
  bank.kill('a')
  await bank.advance(6_000)
  expect(bank.statuses).toEqual(['ok', 'ok'])
  expect(await bank.deposit('b')).toBe(1)
  expect(await bank.wrongAccounts('b')).toEqual([])
})

test.each(stores)(
  '%s: a main thread that is blocked for 400 ms at a time is named and drained',
  async (store) => {
    await using bank = new Bank(store)
    await bank.open()
    await bank.advance(10_000)
    for (let round = 0; round < 30; round++) {
      await bank.pause('c', 400)
      await bank.advance(10)
    }
    expect(bank.statuses).toEqual(['ok', 'ok', 'draining'])
    expect(await speedFindings(bank)).toEqual([expect.stringContaining('its main thread is saturated')])
    await bank.advance(55_000)
    expect(bank.statuses).toEqual(['ok', 'ok', 'ok'])
  },
)

test('a node whose own link to the database is slow drains until the link is repaired', async () => {
  await using bank = new Bank('postgres')
  await bank.open()
  bank.database.slowLinksMs.set('c', 1_200)
  await bank.advance(20_000)
  expect(await bank.depositFor('b', 2_000)).toBe(1)
  await bank.advance(50_000)
  expect(bank.statuses).toEqual(['ok', 'ok', 'draining'])
  bank.database.slowLinksMs.clear()
  await bank.advance(55_000)
  expect(bank.statuses).toEqual(['ok', 'ok', 'ok'])
})
