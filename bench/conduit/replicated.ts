// Conduit on three embedded nodes, beside three Fastify processes on PostgreSQL with two standbys.
//
// The baseline has no TLS between its machines, no failure detector and no automatic failover, all of which Troupe pays for.
// Its commits wait for two of three disks, while `mirrors: 2` waits for all three. All of its reads go to the primary.
import { closedLoop } from '../e2e/load.ts'
import { compareInRounds } from '../e2e/rounds.ts'
import { Servers } from '../e2e/servers.ts'
import { addStandbys } from './standbys.ts'
import { startBaseline, startConduit } from './systems.ts'
import type { Report } from '../standalone.ts'
import type { Site } from './site.ts'

const nodes = 3
const connections = 32
/** Three nodes still get faster after 20,000 requests, so a shorter run measures the compiler. */
const warmUpRequests = Number(process.env['WARM'] ?? 50_000)

export async function compareReplicated(report: Report, mirrors: number): Promise<void> {
  await using troupe = new Servers()
  await using baseline = new Servers()
  const { site } = await startConduit(troupe, { nodes, flags: [`--mirrors=${mirrors}`] })
  const primary = await baseline.postgres()
  await addStandbys(baseline, primary, nodes - 1)
  const sites: [peer: string, servers: Servers, site: Site][] = [
    ['troupe', troupe, site],
    ['fastify-pg-standbys', baseline, await startBaseline(baseline, primary, nodes)],
  ]
  for (const [, , system] of sites)
    await closedLoop(system, connections, system.operation('mix'), { ms: Infinity, count: warmUpRequests })
  for (const row of ['mix', 'publishing'] as const)
    for (const entryNodes of [1, nodes]) {
      const contenders = sites.map(([peer, servers, all]) => ({
        peer,
        servers,
        system: { open: (index: number) => all.open(index, entryNodes) },
        operation: all.operation(row),
      }))
      await compareInRounds(`${row}@${entryNodes}`, connections, contenders, report)
    }
}
