// Checks for `troupe doctor` that a node could use its store. It changes nothing.
import { readClusterKeys } from './cluster-keys.ts'
import { checkLeaseUrl, readBlockingSessions, readConnectionBudget } from './connection-checks.ts'
import { Database } from './database.ts'
import { checkClock, checkServer, supportedVersion } from './schema.ts'
import { parseStoreUrl, readClusterSecret } from '../../store-options.ts'
import type { BlockingSession, ConnectionBudget } from './connection-checks.ts'
import type { StoreOptions } from '../../store-options.ts'

/** Describes the store. @throws {Fault} those of `openStore` */
export async function checkStore(store: string | StoreOptions): Promise<string> {
  const options: StoreOptions = typeof store === 'string' ? { url: store } : store
  const database = new Database(parseStoreUrl(options.url))
  try {
    const secret = await readClusterSecret(options.secret)
    await checkServer(database)
    await checkClock(database)
    const keys =
      (await supportedVersion(database)) === 0 ? undefined : await readClusterKeys(database, secret)
    await checkLeaseUrl(database)
    const { label } = database.address
    return keys === undefined ? `${label} has no cluster yet` : `the secret opens the cluster at ${label}`
  } finally {
    await database.close()
  }
}

/** Each running node has one connection for its lease. */
export async function inspectConnections(
  url: string,
): Promise<ConnectionBudget & { readonly nodes: number }> {
  const database = new Database(parseStoreUrl(url))
  try {
    const sql = `select count(*) as nodes from pg_stat_activity where application_name = 'troupe lease' and datname = current_database()`
    return { ...(await readConnectionBudget(database)), ...(await database.one<{ nodes: number }>(sql)) }
  } finally {
    await database.close()
  }
}

/** Uses a connection of its own, because those of a running node may all be waiting. */
export async function inspectLocks(url: string): Promise<BlockingSession[]> {
  const database = new Database(parseStoreUrl(url))
  try {
    return await readBlockingSessions(database)
  } finally {
    await database.close()
  }
}
