// A cluster of 0.9.0 is upgraded node by node, rolled back, upgraded again and finalized, under load. Any other
// cluster refuses a new node, and is upgraded through a full stop.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { Fault, startNode, withRetry } from 'troupe'
import { temporaryFolder } from '../actors/ledger/support.ts'
import { postgresBin, startPostgres } from '../support/postgres.ts'
import { releaseFolder } from '../support/programs.ts'
import { MixedCluster } from './mixed-cluster.ts'
import { previous, releases } from './releases.ts'

const hasHistory = releaseFolder(previous) !== undefined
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

describe.skipIf(!hasHistory || postgresBin() === undefined).each(['disks', 'PostgreSQL'])(
  'on %s',
  (store) => {
    const startStore = () => (store === 'disks' ? undefined : startPostgres())

    test('a rolling upgrade from 0.9.0 can be undone until it is finalized, with exact totals', async () => {
      const old = releaseFolder(previous)!
      await using server = await startStore()
      await using cluster = new MixedCluster(server?.url)
      for (const name of names) await cluster.start(name, old)
      using load = startLoad(cluster)
      const finalize = () => cluster.post('commands/cluster/finalize', {}, 'a')
      const advice = async () => JSON.stringify(await cluster.post('commands/service/check', {}, 'a'))
      const ask = askerOf(cluster)
      const lines: string[] = []
      async function write(): Promise<void> {
        const line = `line ${lines.length}`
        lines.push(line)
        for (const key of names) await ask(`diary/${key}`, 'write', line, line)
        for (const key of names) expect(await ask(`diary/${key}`, 'read')).toEqual(lines)
      }
      for (const release of ['current', old, 'current'])
        for (const name of names) {
          await Promise.all([load.progress(), write()])
          await cluster.stop(name, name === 'b' ? 'SIGKILL' : 'SIGTERM')
          await cluster.start(name, release)
          if (release === 'current' && name === 'b')
            await expect(finalize()).rejects.toThrow('an earlier release runs on c')
        }
      await load.progress()
      expect(await advice()).toContain('cluster finalize')
      expect(await finalize()).toEqual({ previousLevel: 10, formatLevel: 11 })
      expect(await advice()).not.toContain('cluster finalize')
      await cluster.stop('c')
      await expect(cluster.start('c', old)).rejects.toThrow(/cluster version/)
      await cluster.start('c', 'current')
      for (const name of names) {
        await Promise.all([load.progress(), write().then(write)])
        await cluster.stop(name, 'SIGKILL')
        await cluster.start(name, 'current')
      }
      await write()
      await load.verify()
    })

    test.each(releases.filter(({ commit }) => commit !== previous))(
      'a node refuses to run beside $version, and a full stop keeps exact totals',
      async ({ commit }) => {
        const old = releaseFolder(commit)!
        await using server = await startStore()
        await using cluster = new MixedCluster(server?.url)
        const ask = askerOf(cluster)
        for (const name of names) await cluster.start(name, old)
        await cluster.stop('c')
        await expect(cluster.start('c', 'current')).rejects.toThrow('stop all nodes')
        await cluster.start('c', old)
        // The workflows of 0.1.0 do not take the load's repeated signals.
        using load = commit === 'ae06ed8' ? undefined : startLoad(cluster)
        await (load?.progress() ?? ask('account/ada', 'deposit', 5))
        await load?.progress()
        await Promise.all(names.map((name) => cluster.stop(name, name === 'b' ? 'SIGKILL' : 'SIGTERM')))
        await Promise.all(names.map((name) => cluster.start(name, 'current')))
        expect(await cluster.post('commands/cluster', {})).toMatchObject({ formatLevel: 10 })
        if (load === undefined) expect(await ask('account/ada', 'get')).toBe(105)
        await load?.progress()
        await load?.verify()
        expect(await cluster.post('commands/cluster/finalize', {})).toEqual({
          previousLevel: 10,
          formatLevel: 11,
        })
      },
    )
  },
)

describe.skipIf(!hasHistory)('release 0.9.0', () => {
  test('answers the retries and results of this client', async () => {
    await using cluster = new MixedCluster()
    await cluster.start('a', releaseFolder(previous)!)
    using client = cluster.connect('a')
    const [account, invoice] = [client.entity('account', 'ada'), client.entity('invoice', 'one')]
    await account.ask('deposit', 5, { retry: true })
    expect(await account.ask('get', undefined, { retry: true })).toBe(105)
    await invoice.ask('start')
    const result = invoice.result()
    for (const payload of [7, 0]) await invoice.ask('signal', { name: 'payment', payload })
    expect(await result).toBe(7)
  })

  test('is listed, and prevents finalizing while its voter is down', async () => {
    await using cluster = new MixedCluster()
    const run = (command: string) => cluster.post(`commands/${command}`, {}, 'a')
    const listed = async () =>
      Object.fromEntries((await run('nodes')).nodes.map(({ name, release }) => [name, release]))
    for (const name of names) await cluster.start(name, releaseFolder(previous)!)
    for (const name of ['a', 'b']) {
      await cluster.stop(name)
      await cluster.start(name, 'current')
    }
    await expect.poll(listed).toEqual({ a: '0.10.0', b: '0.10.0', c: '0.9.0' })
    await expect.poll(async () => (await run('cluster')).voters).toHaveLength(3)
    await cluster.stop('c', 'SIGKILL')
    await expect(run('cluster/finalize')).rejects.toThrow('no answer from c,')
    await expect.poll(listed).not.toHaveProperty('c')
    await expect(run('cluster/finalize')).rejects.toThrow('no answer from c,')
    await cluster.start('c', 'current')
    expect(await run('cluster/finalize')).toEqual({ previousLevel: 10, formatLevel: 11 })
  })

  test('refuses the folder of an upgraded node without a cluster', async () => {
    const journal = join(temporaryFolder(), 'journal')
    const program = join(releaseFolder(previous)!, 'dist/troupe.js')
    const args = [program, '--journal', journal, 'spawn', 'counter', 'clicks']
    const open = () => spawnSync(process.execPath, args, { env: {}, encoding: 'utf8' })
    expect(open()).toMatchObject({ status: 0 })
    await (await startNode({ journal })).stop()
    expect(open().stderr).toContain('journal-newer')
  })
})
