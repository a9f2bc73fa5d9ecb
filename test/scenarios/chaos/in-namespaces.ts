// Runs a test in network namespaces, or reports why it cannot.
import { Namespaces } from '../../../scenarios/chaos/hosts/namespaces.ts'
import { ChaosCluster } from '../../../scenarios/chaos/members/chaos-cluster.ts'

/** Only missing root privileges are excused; missing tools fail the test. */
export async function inNamespaces(
  count: number,
  run: (cluster: ChaosCluster, net: Namespaces) => Promise<void>,
): Promise<void> {
  const lack = await Namespaces.unavailableReason()
  if (lack !== undefined) {
    console.error(`unavailable: ${lack}`)
    if (process.getuid?.() === 0) throw new Error(`unavailable: ${lack}`)
    return
  }
  await using net = await Namespaces.open(count)
  await using cluster = new ChaosCluster(net)
  await run(cluster, net)
}
