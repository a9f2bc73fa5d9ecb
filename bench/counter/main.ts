// The suite `counter`: the cost of one synced write through the client, beside its floor and Fastify with PostgreSQL.
// It uses the built package, and needs Linux. `SYSTEMS=a,b` chooses among the systems and layers of the suite `e2e`.
import { closedLoop, Deposits } from '../e2e/load.ts'
import { compareInRounds } from '../e2e/rounds.ts'
import { Servers } from '../e2e/servers.ts'
import { layers, systems } from '../e2e/systems.ts'
import type { Contender } from '../e2e/rounds.ts'
import type { Workloads } from '../standalone.ts'

const { SYSTEMS = 'troupe,troupe-keys,troupe-pg,floor-threads,fastify-pg' } = process.env
const keyCount = 10_000

export const workloads: Workloads = {
  async write(report) {
    await using cleanup = new AsyncDisposableStack()
    const started = await Array.fromAsync(SYSTEMS.split(','), async (peer) => {
      const servers = cleanup.use(new Servers())
      const system = await (systems[peer] ?? layers[peer])?.(servers)
      if (system === undefined) throw new Error(`There is no system "${peer}"`)
      return { peer, servers, system, deposits: new Deposits(system) }
    })
    const withKeys = (keyOf: (turn: number) => string): Contender[] =>
      started.map(({ peer, servers, system, deposits }) => {
        let turn = 0
        return { peer, servers, system, operation: (connection) => deposits.add(connection, keyOf(turn++)) }
      })
    const spread = withKeys((turn) => `k${(turn * 7_919) % keyCount}`)
    // They warm up together, or the first one's entities would be passivated before its turn.
    await Promise.all(
      spread.map(({ system, operation }) =>
        closedLoop(system, 64, operation, { ms: 300_000, count: 3 * keyCount }),
      ),
    )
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
}
