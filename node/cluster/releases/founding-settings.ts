// Gives a new cluster its settings: it is closed to untrusted nodes, and has a secret for its ids.
import { idSecretKey } from '../../../runtime/durable/keys/id-secret.ts'
import { closedSetting } from '../authorization/message-filters.ts'
import type { IdSecret } from '../../../runtime/durable/keys/id-secret.ts'
import type { Cluster } from '../cluster.ts'

/** A cluster is new until it has a secret, so that comes last. If several nodes propose one, the first counts. */
export async function storeFoundingSettings(cluster: Cluster, proposed: IdSecret): Promise<void> {
  const { facts, councilClient, trustedPeers, visit } = cluster
  if (facts.setting(idSecretKey) !== undefined) return
  if (!trustedPeers.isTrusted || visit !== undefined) return
  await councilClient.proposals.order({ type: 'set', ...closedSetting })
  await councilClient.proposals.order({ type: 'set', key: idSecretKey, value: proposed })
  await cluster.refreshFormatLevel()
}
