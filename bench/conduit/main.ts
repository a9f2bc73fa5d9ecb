// The suite `conduit`: examples/conduit on the built package, beside the same API on Fastify and PostgreSQL. Needs Linux.
// `SCALE=10` gives ten times the 3,000 articles, and `ROWS=mix,feed` chooses rows. Connections are spread over all nodes.
import { compareInRounds } from '../e2e/rounds.ts'
import { Servers } from '../e2e/servers.ts'
import { rows } from './site.ts'
import { startBaseline, startConduit } from './systems.ts'
import type { Report, Workloads } from '../standalone.ts'

export const workloads: Workloads = {
  lone: (report) => compare(report, { nodes: 1, usesStore: false }),
  postgres: (report) => compare(report, { nodes: 1, usesStore: true }),
  embedded: (report) => compare(report, { nodes: 3, usesStore: false }),
}

async function compare(
  report: Report,
  { nodes, usesStore }: { nodes: number; usesStore: boolean },
): Promise<void> {
  await using troupe = new Servers()
  await using baseline = new Servers()
  const { site } = await startConduit(troupe, {
    nodes,
    store: usesStore ? await troupe.postgres() : undefined,
  })
  const sites = [
    { peer: 'troupe', servers: troupe, system: site },
    {
      peer: 'fastify-pg',
      servers: baseline,
      system: await startBaseline(baseline, await baseline.postgres()),
    },
  ]
  for (const row of rows) {
    const contenders = sites.map(({ peer, servers, system }) => ({
      peer,
      servers,
      system,
      operation: system.operation(row),
    }))
    await compareInRounds(row, 32, contenders, report)
  }
}
