// Joins a node to its cluster, importing the cluster code while another thread derives the trust folder's key.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { invariant } from '../runtime/base/invariant.ts'
import { isStoreMember } from './cluster/trust/store-membership.ts'
import { passphrasesFrom } from './cluster/trust/passphrase.ts'
import { SystemDisk } from './platform/system/system-disk.ts'
import { SystemDurableDisk } from './platform/system/system-durable-disk.ts'
import { SystemPathGuard } from './cluster/trust/path-guard.ts'
import { SystemRandom } from './platform/system/system-random.ts'
import { TrustFolder, trustMissing } from './cluster/trust/trust-folder.ts'
import { newIdSecret } from '../runtime/durable/keys/id-secret.ts'
import { storeFoundingSettings } from './cluster/releases/founding-settings.ts'
import type { Clock } from '../runtime/contracts/clock.ts'
import type { Cluster } from './cluster/cluster.ts'
import type { ClusterOptions } from './cluster/cluster-options.ts'
import type { Node } from './node.ts'
import type { ClusterNodeDeps } from './cluster/node-deps.ts'

/** The return type is inferred from the module. */
const loadCluster = () => import('./cluster-system.ts')

/**
 * The node is a member, and up, when this resolves.
 * @throws {Fault} `trust-missing` `passphrase-wrong` `key-exposed` `passphrase-invalid`, and those of `openSystemCluster`
 */
export async function enterCluster(node: Node, options: ClusterOptions, clock: Clock): Promise<void> {
  const keys = await openKeys(options)
  const { openSystemCluster } = await loadCluster()
  await attachCluster(node, clock, (deps) => openSystemCluster(options, keys, deps))
}

/** Opens a cluster service with the node's parts, and attaches it to the node. */
export async function attachCluster(
  node: Node,
  clock: Clock,
  open: (deps: ClusterNodeDeps) => Promise<Cluster>,
): Promise<void> {
  const { coordinator, runtime, definitions, name, entityManager } = node
  invariant(coordinator !== undefined, 'A cluster node has no thread coordinator')
  const random = new SystemRandom()
  const nodeDeps: ClusterNodeDeps = {
    name,
    runtime,
    coordinator,
    definitions,
    entityManager,
    clock,
    random,
    journalUpkeep: node.journalUpkeep,
    syncTimes: node.journalUpkeep?.syncTimes,
    journalProblem: () => node.journalUpkeep?.checkWrites?.(),
    openUntrusted: async (deps) =>
      await (await import('./stores/postgres/untrusted/untrusted-cluster.ts')).openUntrustedCluster(deps),
  }
  // A cluster that is founded on a journal continues with that journal's secret.
  const idSecret = runtime.host.idSecret() ?? newIdSecret(random, clock.wall())
  const cluster = await open(nodeDeps)
  node.enter(cluster)
  serveCommandsOnDemand(node, cluster)
  await storeFoundingSettings(cluster, idSecret)
}

/** Call it first, so that a mistyped folder is not created. @throws {Fault} `trust-missing` */
export function requireClusterFolder({ folder }: ClusterOptions): void {
  if (typeof folder === 'string' && !existsSync(folder)) throw trustMissing(join(folder, 'trust'))
}

/** Whether the folder belongs to an untrusted node of a PostgreSQL cluster. */
export async function hasJoinedStore({ folder }: ClusterOptions): Promise<boolean> {
  // An unusable folder is reported when the keys are opened.
  return await isStoreMember(join(folder, 'trust'), new SystemDurableDisk()).catch(() => false)
}

async function openKeys(options: ClusterOptions): Promise<TrustFolder> {
  const guard = new SystemPathGuard()
  return await TrustFolder.open(join(options.folder, 'trust'), {
    disk: new SystemDurableDisk(),
    guard,
    ...(await passphrasesFrom(options, new SystemDisk(), guard)),
    // The import takes about as long as the key derivation, so overlap them.
    deriving: () => void loadCluster().catch(() => undefined),
  })
}

/** Imports the admin commands on the first remote request. */
function serveCommandsOnDemand(node: Node, cluster: Cluster): void {
  const { peerRpc } = cluster
  let serving: Promise<void> | undefined
  peerRpc.onCommand = async (order, member) => {
    serving ??= import('./commands/node-command-server.ts').then(({ serveAdminCommands }) =>
      serveAdminCommands(node, cluster),
    )
    await serving
    return await peerRpc.onCommand(order, member)
  }
}
