// Runs RealWorld's own API suite against Conduit on each store.
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { installPeer } from '../../bench/e2e/peer-packages.ts'
import { root } from '../../scripts/source-tree.ts'
import { secret } from '../node/postgres/servers.ts'
import { postgresBin, startPostgres } from '../support/postgres.ts'
import { publicData } from '../support/public-data.ts'
import { serveProcesses } from '../support/serve.ts'

const collection = publicData('realworld/Conduit.postman_collection.json')

test.skipIf(collection === undefined).for(['one node', 'three nodes', 'PostgreSQL'])(
  'the suite passes on %s',
  async (store, { skip }) => {
    skip(store === 'PostgreSQL' && postgresBin() === undefined)
    await using database = store === 'PostgreSQL' ? await startPostgres() : undefined
    await using service = await serveProcesses({
      count: store === 'three nodes' ? 3 : 1,
      apps: [join(root, 'examples/conduit/app.ts')],
      env: {
        CONDUIT_SECRET: 's'.repeat(32),
        ...(database && { TROUPE_STORE: database.url, TROUPE_CLUSTER_SECRET: secret }),
      },
    })
    const report = join(service.folder, 'report.json')
    const variables = [
      `APIURL=${service.nodes.at(-1)!.url}/api`,
      'USERNAME=ada',
      'EMAIL=ada@example.com',
      'PASSWORD=a long walk',
    ]
    const args = [
      'run',
      collection!,
      '-x',
      '-r',
      'json',
      '--reporter-json-export',
      report,
      ...variables.flatMap((one) => ['--global-var', one]),
    ]
    await promisify(execFile)(process.execPath, [
      join(installPeer('newman'), 'newman/bin/newman.js'),
      ...args,
    ])
    const { stats, failures } = JSON.parse(readFileSync(report, 'utf8')).run
    expect(failures.map(({ source, error }) => `${source.name}: ${error.test ?? error.message}`)).toEqual([])
    expect(stats.assertions.total).toBe(311)
  },
)
