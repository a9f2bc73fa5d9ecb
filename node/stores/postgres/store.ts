// Opens the PostgreSQL store of a node.
import { randomBytes } from 'node:crypto'
import { checkStopped, openClusterKeys } from './cluster-keys.ts'
import { checkLeaseUrl } from './connection-checks.ts'
import { PostgresIndexDatabase } from './index-database.ts'
import { PostgresJournal } from './journal/postgres-journal.ts'
import { checkClock, openDatabase } from './schema.ts'
import { openStoreCluster } from './store-cluster.ts'
import { conflictsWithStore, parseStoreUrl, readClusterSecret, storeStopMsMax } from '../../store-options.ts'
import { attachSequences } from './online-ddl.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { NodeContracts, NodeOptions } from '../../node-options.ts'
import type { StoreOptions } from '../../store-options.ts'
import type { ClusterNodeDeps } from '../../cluster/node-deps.ts'

export interface OpenStore {
  /** Unique, for a node without a name. */
  readonly defaultName: string
  /** Closing the journal closes the store. */
  readonly contracts: Pick<
    NodeContracts,
    'journal' | 'indexDatabase' | 'clusterKey' | 'storeEnvironment' | 'onStopping'
  >
  openCluster(deps: ClusterNodeDeps): Promise<Cluster>
}

/** @throws {Fault} those of `openDatabase` · `cluster-secret-invalid` `cluster-secret-wrong` `clock-skewed` */
export async function openStore(
  store: string | StoreOptions,
  nodeOptions: NodeOptions,
  { mustBeStopped = false }: { readonly mustBeStopped?: boolean } = {},
): Promise<OpenStore> {
  for (const key of ['journal', 'cluster'] as const)
    if (nodeOptions[key] !== undefined) throw conflictsWithStore(`the option "${key}"`)
  const options: StoreOptions = typeof store === 'string' ? { url: store } : { ...store }
  const { connectionString } = parseStoreUrl(options.url)
  const secret = await readClusterSecret(options.secret)
  const database = await openDatabase(connectionString)
  const journal = new PostgresJournal(database)
  const onStopping = (): void => void setTimeout(() => (database.isRetrying = false), storeStopMsMax).unref()
  try {
    await checkClock(database)
    const keys = await openClusterKeys(database, secret)
    await checkLeaseUrl(database)
    if (mustBeStopped) await checkStopped(database, 'hold the work of this store')
    // Reports missing privileges now, instead of at the first write.
    await database.query(
      `select from ${database.schema}.claim('[]', '[]'), ${database.schema}.heartbeat(0, 0, '{}')`,
    )
    await database.query(`select ${database.schema}.advance_sequences()`)
    // `Database` reports a failure when the housekeeping tries again.
    await attachSequences(database).catch(() => undefined)
    await journal.refreshTip()
    database.isRetrying = true
    return {
      defaultName: `node-${randomBytes(4).toString('hex')}`,
      contracts: {
        journal,
        indexDatabase: new PostgresIndexDatabase(database),
        clusterKey: keys.appKey,
        storeEnvironment: { TROUPE_STORE: connectionString, TROUPE_CLUSTER_SECRET: secret },
        onStopping,
      },
      openCluster: (deps) => openStoreCluster({ options, database, journal, keys }, deps),
    }
  } catch (error) {
    await journal.close()
    throw error
  }
}
