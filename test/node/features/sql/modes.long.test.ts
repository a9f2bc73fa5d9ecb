// Real processes with workers, in each mode, while writers run and nodes are killed: generated statements give
// PostgreSQL's answers, and none of 500 sums shows half a transfer.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { Fault } from 'troupe'
import { MixedCluster } from '../../../compatibility/mixed-cluster.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { openOracle } from './clinic-oracle.ts'

const [sums, sumsPerRound] = [500, 5]
const outageMsMost = 90_000
/** Under constant transfers, each sum waits for the rest after the previous hold. */
const patiently = { timeout: 1_800_000 }
const hasPostgres = postgresBin() !== undefined

test.skipIf(!hasPostgres).for(['one node', 'three nodes', 'PostgreSQL'])('on %s', patiently, async (mode) => {
  await using server = await startPostgres()
  await using oracle = await openOracle(server.url, Number(process.env['TEST_SEED'] ?? 11))
  const store = mode === 'PostgreSQL' ? server.url : undefined
  await using cluster = new MixedCluster(store, join(import.meta.dirname, 'clinic.ts'))
  cluster.isLone = mode === 'one node'
  const names = cluster.isLone ? ['a'] : ['a', 'b', 'c']
  await using cleanup = new AsyncDisposableStack()
  for (const name of names) await cluster.start(name, 'current')
  const clients = new Map(names.map((name) => [name, cleanup.use<any>(cluster.connect(name))]))
  const state = { isRunning: true, down: '', outages: 0, turn: 0, transfers: 0, rows: 0 }

  /** Asks the running nodes in turn. Only a request that has met a kill may fail, and is then sent again. */
  async function send(request: (client: any) => Promise<unknown>): Promise<any> {
    for (const untilMs = Date.now() + outageMsMost; ; await sleep(100)) {
      const running = names.filter((name) => name !== state.down || cluster.isLone)
      const [wasDown, { outages }] = [state.down !== '', state]
      try {
        return await request(clients.get(running[state.turn++ % running.length]!))
      } catch (error) {
        const hasMetKill = wasDown || state.outages !== outages
        const isOutage = Fault.is(error) && !/-invalid$|-too-large$/.test(error.code)
        if (!hasMetKill || !isOutage || Date.now() > untilMs) throw error
      }
    }
  }
  const clinic = {
    ask: (type, key, ...message) => send((client) => client.entity(type, key).ask(...message)),
    call: (name, input) => send((client) => client.call(name, input)),
  }
  async function killAndRestart(name: string): Promise<void> {
    state.down = name
    state.outages++
    await cluster.stop(name, 'SIGKILL')
    await cluster.start(name, 'current')
    await send(() =>
      clients.get(name).call('sql', { statement: 'select 1 from account, customer, calendar' }),
    )
    state.down = ''
  }

  for (const client of clients.values())
    await client.call('sql', { statement: 'select 1 from account, customer, calendar' })
  const writers = Promise.all(
    [1, 2, 3].map(async (step) => {
      for (let turn = 0; state.isRunning; turn += step, state.transfers++) {
        await clinic.call('transfer', { from: `k${turn % 13}`, to: `k${13 + (turn % 11)}` })
        if (step === 1) await oracle.disturb(clinic, turn)
        await sleep(10)
      }
    }),
  )
  const reader = async (): Promise<number[]> => {
    const seen: number[] = []
    let restarting = Promise.resolve()
    for (let round = 0; round < sums / sumsPerRound; round++) {
      if (round === 30 || round === 65) {
        await restarting
        restarting = killAndRestart(names.at(round === 30 ? -1 : 0)!)
      }
      const compare = async (): Promise<void> => {
        for (let turn = 0; turn < 2; turn++) {
          await oracle.write(clinic)
          state.rows += await oracle.compare(clinic)
        }
      }
      const add = async (read: string): Promise<void> => {
        for (let turn = 0; turn < sumsPerRound; turn++) seen.push((await clinic.call(read, {}))[0].sum)
      }
      await Promise.all([compare(), add('balance'), add('indexed balance')])
    }
    await restarting
    return seen
  }
  const [seen] = await Promise.all([reader().finally(() => (state.isRunning = false)), writers])
  expect(seen).toEqual(Array.from({ length: 2 * sums }, () => 0))
  expect(state.transfers).toBeGreaterThan(sums)
  expect(state.rows).toBeGreaterThan(500)
})
