// Runs a test in network namespaces, or skips it with the reason.
import type { TestContext } from 'vitest'
import { debianProgram } from '../../support/programs.ts'
import { Namespaces } from '../../../scenarios/chaos/hosts/namespaces.ts'
import { ChaosCluster } from '../../../scenarios/chaos/members/chaos-cluster.ts'

export async function inNamespaces(
  context: TestContext,
  count: number,
  run: (cluster: ChaosCluster, net: Namespaces) => Promise<void>,
): Promise<void> {
  await requireNamespaces(context)
  await using net = await Namespaces.open(count)
  await using cluster = new ChaosCluster(net)
  await run(cluster, net)
}

export async function requireNamespaces(context: TestContext): Promise<void> {
  debianProgram('ip', ['iproute2'])
  debianProgram('nft', ['nftables'])
  const reason = await Namespaces.unavailableReason()
  if (reason !== undefined) context.skip(reason)
}
