// Runs successive releases of an app in simulated time, on each of the three stores.
import { DatabaseConnection, DatabaseServer } from '../../../scenarios/sim/database/database-connection.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

export const storeKinds = ['one node', 'mirrors', 'database'] as const

export function seedsFor(kinds: readonly (typeof storeKinds)[number][]) {
  const { TEST_SEED: first = 0, TEST_RUNS: runs = 2 } = process.env
  return kinds.flatMap((kind, place) =>
    Array.from({ length: Number(runs) }, (_, index) => ({ kind, seed: Number(first) + 100 * place + index })),
  )
}

export function simulatedStore(kind: (typeof storeKinds)[number], seed: number) {
  const server = new DatabaseServer()
  const cluster = new TestCluster({
    seed,
    ...(kind === 'database'
      ? { store: (process) => new DatabaseConnection(server, process) }
      : { journal: 'disk' }),
  })
  const names = kind === 'one node' ? ['a'] : ['a', 'b', 'c']
  return {
    names,
    nodes: () => cluster.running.map(({ node }) => node),
    through: <T>(work: Promise<T>) => cluster.through(work, 600_000),
    advance: (ms: number) => cluster.advance(ms),
    block: (host) => cluster.running.forEach(({ threads }) => threads.block(host)),
    /** Kills these nodes, and starts them with the app. */
    async deploy(app, some = names, options = { apps: [app] }) {
      await cluster.load(options.load ?? [])
      const isFirst = cluster.running.length === 0
      for (const name of isFirst ? [] : some) cluster.kill(name)
      if (isFirst) await cluster.startAll(names, options)
      else await cluster.through(Promise.all(some.map((name) => cluster.begin(name, options))))
      await cluster.advance(3_000)
      // Commands are imported on first use, which takes real time.
      for (const { node } of cluster.running) await node.apps.describe('state')
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}
