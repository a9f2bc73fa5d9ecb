// The suite `conduit`: examples/conduit on the built package, beside the same API on Fastify and PostgreSQL. Needs Linux.
// `SCALE=10` gives ten times the 3,000 articles, and `ROWS=mix,feed` chooses rows. On three nodes, the rows are `mix` and
// `publishing` with the number of entry nodes, such as `mix@1` and `mix@3`.
import { compareInRounds } from '../e2e/rounds.ts'
import { Servers } from '../e2e/servers.ts'
import { compareReplicated } from './replicated.ts'
import { rows } from './site.ts'
import { startBaseline, startConduit } from './systems.ts'
import type { Report, Workloads } from '../standalone.ts'

export const workloads: Workloads = {
  lone: (report) => compare(report, { usesStore: false }),
  postgres: (report) => compare(report, { usesStore: true }),
  embedded: (report) => compareReplicated(report, 1),
  'two-mirrors': (report) => compareReplicated(report, 2),
}

async function compare(report: Report, { usesStore }: { usesStore: boolean }): Promise<void> {
  await using troupe = new Servers()
  await using baseline = new Servers()
  const { site } = await startConduit(troupe, {
    nodes: 1,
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
