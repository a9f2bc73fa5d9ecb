// A cluster of each earlier release is upgraded, rolled back, upgraded again and finalized, under load.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { Fault, startNode, withRetry } from 'troupe'
import { temporaryFolder } from '../actors/ledger/support.ts'
import { postgresBin, startPostgres } from '../support/postgres.ts'
import { releaseFolder } from '../support/programs.ts'
import { MixedCluster } from './mixed-cluster.ts'

const older = releaseFolder('ae06ed8')!
const releases = [
  { version: '0.2.0', previous: releaseFolder('6582be52')!, previousLevel: 3, declinedStatus: 'failed' },
  { version: '0.3.0', previous: releaseFolder('cea627fa')!, previousLevel: 4, declinedStatus: 'paused' },
  { version: '0.4.0', previous: releaseFolder('5cc15380')!, previousLevel: 5, declinedStatus: 'paused' },
  { version: '0.5.0', previous: releaseFolder('b5fe44e1')!, previousLevel: 6, declinedStatus: 'paused' },
  { version: '0.6.0', previous: releaseFolder('70f0c378')!, previousLevel: 7, declinedStatus: 'paused' },
  { version: '0.7.0', previous: releaseFolder('252c4515')!, previousLevel: 8, declinedStatus: 'paused' },
]
const names = ['a', 'b', 'c']

/** Asks as a client would: again after a lost connection or an outage, but not after any other fault. */
function askerOf(cluster: MixedCluster) {
  return (path: string, message: string, payload?: unknown, idempotencyKey?: string) =>
    withRetry(
      () =>
        cluster.post('actors/ask', { path, message, payload, idempotencyKey }).then(
          ({ reply }) => reply,
          (error) => Promise.reject(Fault.is(error) ? error : new Fault('connection-lost', String(error))),
        ),
      { forMs: 120_000 },
    )
}

/** Each round opens an invoice and pays it. Ten rounds later, its payment and a deposit are repeated, and it is closed. */
function startLoad(cluster: MixedCluster) {
  const ask = askerOf(cluster)
  const load = { rounds: 0, isOver: false, failure: undefined as unknown }
  const signal = (round: number, name: string, id: string, payload?: number) =>
    ask(`invoice/i${round}`, 'signal', { name, id, payload })
  const pay = (round: number) =>
    Promise.all([
      signal(round, 'payment', 'p', 10),
      ask(`account/a${round % 2 ? 1 : round}`, 'deposit', 1, `d${round}`),
    ])
  async function close(round: number) {
    await Promise.all([pay(round), signal(round, 'approval', 'late')])
    await signal(round, 'payment', 'close', 0)
  }
  const running = (async () => {
    for (; !load.isOver; load.rounds++) {
      await ask(`invoice/i${load.rounds}`, 'start')
      await Promise.all([pay(load.rounds), load.rounds >= 10 && close(load.rounds - 10), sleep(100)])
    }
    for (let round = load.rounds - 10; round < load.rounds; round++) await close(round)
  })().catch((error) => (load.failure = error))
  return {
    async progress() {
      const target = load.rounds + 8
      await expect.poll(() => load.failure ?? load.rounds >= target).toBe(true)
    },
    async verify() {
      load.isOver = true
      expect(await running).toBeUndefined()
      const { rounds } = load
      for (let round = 0; round < rounds; round++) {
        await pay(round)
        expect(await ask(`invoice/i${round}`, 'ended')).toMatchObject({ status: 'completed', result: 10 })
      }
      expect(await ask('account/shop', 'get')).toBe(100 + 10 * rounds)
      const { rows } = await cluster.post('entities/query', { type: 'account', query: { timeoutMs: 60_000 } })
      expect(rows.reduce((sum, { fields }) => sum + fields.balance - 100, 0)).toBe(11 * rounds)
      await expect.poll(() => ask('total/all', 'get')).toBe(11 * rounds)
    },
    [Symbol.dispose]: () => (load.isOver = true),
  }
}

describe.skipIf(older === undefined || postgresBin() === undefined).each(['disks', 'PostgreSQL'])(
  'on %s',
  (store) => {
    const startStore = () => (store === 'disks' ? undefined : startPostgres())

    test.each(releases)(
      'an upgrade from $version can be undone until it is finalized, with exact totals',
      async (from) => {
        const { previous, previousLevel, declinedStatus } = from
        await using server = await startStore()
        await using cluster = new MixedCluster(server?.url)
        for (const name of names) await cluster.start(name, previous)
        using load = startLoad(cluster)
        const finalize = () => cluster.post('commands/cluster/finalize', {}, 'a')
        const advice = async () => JSON.stringify(await cluster.post('commands/service/check', {}, 'a'))
        const newFeature = () =>
          cluster.post('entities/query', {
            type: 'account',
            query: { where: { tags: { contains: 'open' } }, timeoutMs: 60_000 },
          })
        const ask = askerOf(cluster)
        async function expectSameBehaviour(key: string) {
          await ask(`declined/${key}`, 'start')
          await expect.poll(() => ask(`declined/${key}`, 'status')).toMatchObject({ status: declinedStatus })
        }
        await expectSameBehaviour('before')
        for (const release of ['current', previous, 'current'])
          for (const name of names) {
            await load.progress()
            await cluster.stop(name, name === 'b' ? 'SIGKILL' : 'SIGTERM')
            await cluster.start(name, release)
            if (release === 'current' && name === 'b')
              await expect(finalize()).rejects.toThrow('an earlier release runs on c')
          }
        await load.progress()
        await expectSameBehaviour('upgraded')
        expect(await advice()).toContain('cluster finalize')
        if (previousLevel === 3)
          await expect(newFeature()).rejects.toMatchObject({ code: 'cluster-unfinalized' })
        expect(await finalize()).toEqual({ previousLevel, formatLevel: 9 })
        expect((await newFeature()).rows).not.toEqual([])
        expect(await advice()).not.toContain('cluster finalize')
        await cluster.stop('c')
        await expect(cluster.start('c', previous)).rejects.toThrow(/cluster version/)
        await cluster.start('c', 'current')
        await load.progress()
        await expectSameBehaviour('finalized')
        await load.verify()
      },
    )

    test.each([
      ['0.3.0', '0.3', [releases[1]!]],
      ['0.4.0 without finalizing', 'current', [releases[1]!, releases[2]!]],
    ])(
      'a cluster that has run %s continues with the compatibility %s',
      async (_, expected, [first, ...later]) => {
        await using server = await startStore()
        await using cluster = new MixedCluster(server?.url)
        for (const name of names) await cluster.start(name, first!.previous)
        for (const release of [...later.map(({ previous }) => previous), 'current'])
          for (const name of names) {
            await cluster.stop(name)
            await cluster.start(name, release)
          }
        await cluster.post('commands/cluster/finalize', {})
        const file = join(temporaryFolder(), 'export.ndjson')
        await cluster.post('commands/journal/export', { file })
        expect(JSON.parse(readFileSync(file, 'utf8').split('\n')[0]!).compatibility ?? 'current').toBe(
          expected,
        )
      },
    )

    test('a node refuses to run beside 0.1.0, and the way that it names works', async () => {
      await using server = await startStore()
      await using cluster = new MixedCluster(server?.url)
      const ask = askerOf(cluster)
      for (const name of names) await cluster.start(name, older)
      await cluster.stop('c')
      await expect(cluster.start('c', 'current')).rejects.toThrow('Stop all nodes')
      await cluster.start('c', older)
      await ask('account/ada', 'deposit', 5)
      await Promise.all(names.map((name) => cluster.stop(name)))
      await Promise.all(names.map((name) => cluster.start(name, 'current')))
      expect(await cluster.post('commands/cluster/finalize', {})).toMatchObject({ formatLevel: 9 })
      expect(await ask('account/ada', 'get')).toBe(105)
    })
  },
)

describe.skipIf(older === undefined).each(releases)(
  'release $version',
  ({ version, previous, previousLevel }) => {
    test('answers the retries and results of this client', async () => {
      await using cluster = new MixedCluster()
      await cluster.start('a', previous)
      using client = cluster.connect('a')
      const [account, invoice] = [client.entity('account', 'ada'), client.entity('invoice', 'one')]
      await account.ask('deposit', 5, { retry: true })
      expect(await account.ask('get', undefined, { retry: true })).toBe(105)
      await invoice.ask('start')
      const result = invoice.result()
      // Longer than one ask, which 0.2.0 lets expire.
      await sleep(6_000)
      for (const payload of [7, 0]) await invoice.ask('signal', { name: 'payment', payload })
      expect(await result).toBe(7)
    })

    test('is listed, and prevents finalizing while its voter is down', async () => {
      await using cluster = new MixedCluster()
      const run = (command: string) => cluster.post(`commands/${command}`, {}, 'a')
      const listed = async () =>
        Object.fromEntries((await run('nodes')).nodes.map(({ name, release }) => [name, release]))
      for (const name of names) await cluster.start(name, previous)
      for (const name of ['a', 'b']) {
        await cluster.stop(name)
        await cluster.start(name, 'current')
      }
      await expect.poll(listed).toEqual({ a: '0.8.0', b: '0.8.0', c: version })
      await expect.poll(async () => (await run('cluster')).voters).toHaveLength(3)
      await cluster.stop('c', 'SIGKILL')
      await expect(run('cluster/finalize')).rejects.toThrow('no answer from c,')
      await expect.poll(listed).not.toHaveProperty('c')
      await expect(run('cluster/finalize')).rejects.toThrow('no answer from c,')
      await cluster.start('c', 'current')
      expect(await run('cluster/finalize')).toEqual({ previousLevel, formatLevel: 9 })
    })

    test('refuses the folder of an upgraded node without a cluster', async () => {
      const journal = join(temporaryFolder(), 'journal')
      const args = [join(previous, 'dist/troupe.js'), '--journal', journal, 'spawn', 'counter', 'clicks']
      const open = () => spawnSync(process.execPath, args, { env: {}, encoding: 'utf8' })
      expect(open()).toMatchObject({ status: 0 })
      await (await startNode({ journal })).stop()
      expect(open().stderr).toContain('journal-newer')
    })
  },
)
