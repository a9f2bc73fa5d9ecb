// The suite `counter`: the cost of a synced write, a workflow and a transaction, on systems that take turns.
// It uses the built package, and needs Linux. `SYSTEMS=a,b` chooses among the systems and layers of the suite `e2e`.
import { closedLoop, Deposits } from '../e2e/load.ts'
import { compareInRounds } from '../e2e/rounds.ts'
import { Servers } from '../e2e/servers.ts'
import { SmallBank } from '../e2e/small-bank.ts'
import { layers, systems } from '../e2e/systems.ts'
import type { Operation } from '../e2e/load.ts'
import type { Contender } from '../e2e/rounds.ts'
import type { Workloads } from '../standalone.ts'

const keyCount = 10_000

export const workloads: Workloads = {
  async write(report) {
    await using cleanup = new AsyncDisposableStack()
    const usual = 'troupe,troupe-keys,troupe-pg,floor-threads,fastify-pg'
    const started = (await startSystems(cleanup, 'account', usual)).map((one) =>
      Object.assign(one, { deposits: new Deposits(one.system) }),
    )
    const withKeys = (keyOf: (turn: number) => string): Contender[] =>
      started.map(({ peer, servers, system, deposits }) => {
        let turn = 0
        return { peer, servers, system, operation: (connection) => deposits.add(connection, keyOf(turn++)) }
      })
    const spread = withKeys((turn) => `k${(turn * 7_919) % keyCount}`)
    await warmUp(spread, 24, 3 * keyCount)
    await compareInRounds('spread', 64, spread, report)
    await compareInRounds('alone', 1, spread, report)
    await compareInRounds(
      'hot',
      64,
      withKeys(() => 'hot'),
      report,
    )
    await compareInRounds(
      'new',
      64,
      withKeys((turn) => `new${turn}`),
      report,
    )
    for (const { deposits } of started) await deposits.verify()
  },

  async workflow(report) {
    await using cleanup = new AsyncDisposableStack()
    const started = await startSystems(cleanup, 'order', 'troupe,troupe-pg,troupe-3,dbos,restate')
    let runs = 0
    const contenders = started.map((one) => {
      const operation: Operation = async (connection) => {
        const input = runs++
        const result = await one.system.order?.(connection, `w${input}`, input)
        if (result !== (input + 1) * 2 + 3) throw new Error(`wrong result of the workflow ${input}`)
      }
      return Object.assign(one, { operation })
    })
    await warmUp(contenders, 8, 2_000)
    await compareInRounds('together', 64, contenders, report)
    await compareInRounds('alone', 1, contenders, report)
  },

  async bank(report) {
    await using cleanup = new AsyncDisposableStack()
    const usual = 'bank-troupe,bank-troupe-3,bank-function,bank-statements'
    const started = (await startSystems(cleanup, 'bank', usual)).map((one) =>
      Object.assign(one, { bank: new SmallBank(one.system) }),
    )
    const choosing = (isSkewed: boolean): Contender[] =>
      started.map((one) => ({ ...one, operation: (connection) => one.bank.act(connection, isSkewed) }))
    await warmUp(choosing(false), 8, 2 * keyCount)
    await compareInRounds('uniform', 64, choosing(false), report)
    await compareInRounds('skewed', 64, choosing(true), report)
    for (const { bank } of started) await bank.verify()
  },
}

async function startSystems(
  cleanup: AsyncDisposableStack,
  needed: 'account' | 'order' | 'bank',
  usual: string,
): Promise<Omit<Contender, 'operation'>[]> {
  return await Array.fromAsync((process.env['SYSTEMS'] ?? usual).split(','), async (peer) => {
    const servers = cleanup.use(new Servers())
    const system = await (systems[peer] ?? layers[peer])?.(servers)
    if (system?.[needed] === undefined) throw new Error(`There is no system "${peer}" for this workload`)
    return { peer, servers, system }
  })
}

/**
 * They warm up together, or the first one's entities would be passivated before its turn. Sharing the cores with cold
 * code, longer operations need fewer connections to meet their deadlines.
 */
async function warmUp(contenders: readonly Contender[], connections: number, count: number): Promise<void> {
  await Promise.all(
    contenders.map(({ system, operation }) =>
      closedLoop(system, connections, operation, { ms: 300_000, count }),
    ),
  )
}
