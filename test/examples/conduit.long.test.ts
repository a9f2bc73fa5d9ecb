// Runs RealWorld's own API suite against Conduit on each store.
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createServer, request as forward } from 'node:http'
import { once } from 'node:events'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { installPeer } from '../../bench/e2e/peer-packages.ts'
import { root } from '../../scripts/source-tree.ts'
import { secret } from '../node/stores/postgres/servers.ts'
import { postgresBin, startPostgres } from '../support/postgres.ts'
import { publicData } from '../support/public-data.ts'
import { serveProcesses } from '../support/serve.ts'

const collection = publicData('realworld/Conduit.postman_collection.json')

/** Sends each request to the next node, so that a write is read back through another. */
async function startBalancer(urls: string[]) {
  let turn = 0
  const server = createServer((request, response) => {
    const { url, method, headers } = request
    request.pipe(
      forward(urls[turn++ % urls.length]! + url, { method, headers }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
      ),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return server
}

test.skipIf(collection === undefined).for(['one node', 'three nodes', 'PostgreSQL'])(
  'the suite passes on %s',
  async (store, { skip }) => {
    skip(store === 'PostgreSQL' && postgresBin() === undefined)
    await using database = store === 'PostgreSQL' ? await startPostgres() : undefined
    const options = {
      count: store === 'three nodes' ? 3 : 1,
      apps: [join(root, 'examples/conduit/app.ts')],
      env: {
        CONDUIT_SECRET: 's'.repeat(32),
        ...(database && { TROUPE_STORE: database.url, TROUPE_CLUSTER_SECRET: secret }),
      },
    }
    await using running = new AsyncDisposableStack()
    const services = []
    while (services.length < (database ? 3 : 1))
      services.push(
        running.use(
          await serveProcesses({ ...options, args: database ? [`--name=n${services.length}`] : [] }),
        ),
      )
    await using balancer = await startBalancer(services.flatMap(({ nodes }) => nodes.map(({ url }) => url)))
    const report = join(services[0].folder, 'report.json')
    const variables = [
      `APIURL=http://127.0.0.1:${balancer.address().port}/api`,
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
