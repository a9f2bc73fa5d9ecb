// Gives a new cluster the secret of its ids.
import { idSecretKey } from '../../../runtime/durable/keys/id-secret.ts'
import type { IdSecret } from '../../../runtime/durable/keys/id-secret.ts'
import type { Cluster } from '../cluster.ts'

/** If several nodes propose one, the first counts. */
export async function shareIdSecret(cluster: Cluster, proposed: IdSecret): Promise<void> {
  const { facts, councilClient, trustedPeers, visit } = cluster
  if (facts.setting(idSecretKey) !== undefined) return
  if (!trustedPeers.isTrusted || visit !== undefined) return
  await councilClient.proposals.order({ type: 'set', key: idSecretKey, value: proposed })
  await cluster.refreshFormatLevel()
}
