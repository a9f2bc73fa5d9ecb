// The suite `conduit`: examples/conduit on the built package, beside the same API on Fastify and PostgreSQL. Needs Linux.
// `SCALE=10` gives ten times the 3,000 articles, and `ROWS=mix,feed` chooses rows.
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import pg from 'pg'
import { freePort } from '../../test/support/programs.ts'
import { compareInRounds } from '../e2e/rounds.ts'
import { Servers } from '../e2e/servers.ts'
import { cli, listenApp, untilOk } from '../e2e/systems.ts'
import { rows, Site } from './site.ts'
import type { Workloads } from '../standalone.ts'

export const workloads: Workloads = {
  async api(report) {
    await using troupe = new Servers()
    await using baseline = new Servers()
    const env = { CONDUIT_SECRET: randomUUID(), DATABASE_URL: await baseline.postgres() }
    const port = await freePort()
    const app = join(import.meta.dirname, '../../examples/conduit/app.ts')
    // All users share one address.
    troupe.start(
      process.execPath,
      [
        cli,
        'serve',
        `--app=${app}`,
        '--data=data',
        `--http=127.0.0.1:${port}`,
        '--requests-per-second-max=1000000',
      ],
      env,
    )
    await untilOk(port, '/api/tags')
    const sites = [
      { peer: 'troupe', servers: troupe, system: new Site(port) },
      { peer: 'fastify-pg', servers: baseline, system: new Site(await listenApp(baseline, 'conduit', env)) },
    ]
    for (const { system } of sites) await system.fill()
    // Autovacuum would do this within a minute.
    const pool = new pg.Pool({ connectionString: env.DATABASE_URL })
    await pool.query('vacuum analyze')
    await pool.end()
    for (const row of rows)
      await compareInRounds(
        row,
        32,
        sites.map(({ peer, servers, system }) => ({
          peer,
          servers,
          system,
          operation: system.operation(row),
        })),
        report,
      )
  },
}
