// Two versions: a cluster of a node with the first version of the baskets, and of one with another.
import { ClusterDesks } from './fixtures/cluster-console.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

const versionOf = (name: string): string => new URL(`versions/${name}.ts`, import.meta.url).pathname

/** The old code runs on "a", and the newer one on "b". */
export async function twoVersions(newer: string): Promise<ClusterDesks> {
  const cluster = new TestCluster()
  await cluster.start('a', { load: [versionOf('old')] })
  await cluster.start('b', { load: [versionOf(newer)] })
  await cluster.until(() => cluster.running.every(({ cluster: own }) => own.mayAct))
  return new ClusterDesks(cluster)
}
