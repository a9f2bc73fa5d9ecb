// A simulated cluster with worker threads, whose nodes run commands.
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

export async function openCluster(kinds = { a: 'trusted', b: 'trusted', c: 'trusted' }, options = {}) {
  const cluster = new TestCluster()
  const load = [new URL('rover.ts', import.meta.url).pathname]
  const nodes = {}
  for (const [name, kind] of Object.entries(kinds))
    nodes[name] = (
      await cluster.start(name, { load, threads: 2, ...options, ...(name !== 'a' && { kind }) })
    ).node
  const all = Object.values(nodes)
  await cluster.until(() =>
    all.every((node) => node.cluster.mayAct && node.cluster.facts.memberCount === all.length),
  )
  // An import takes real time, which the simulated clock does not wait for.
  for (const node of all) await node.apps.runner.all()
  const call = (name, input, on = 'a', more = {}) => cluster.through(nodes[on].apps.call(name, input, more))
  return { cluster, nodes, call, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() }
}
