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
  await using database = new Database(parseStoreUrl(options.url))
  const secret = await readClusterSecret(options.secret)
  await checkServer(database)
  await checkClock(database)
  const keys = (await supportedVersion(database)) === 0 ? undefined : await readClusterKeys(database, secret)
  await checkLeaseUrl(database)
  const { label } = database.address
  return keys === undefined ? `${label} has no cluster yet` : `the secret opens the cluster at ${label}`
}

/** Each running node has one connection for its lease. */
export async function inspectConnections(
  url: string,
): Promise<ConnectionBudget & { readonly nodes: number }> {
  await using database = new Database(parseStoreUrl(url))
  const sql = `select count(*) as nodes from pg_stat_activity where application_name = 'troupe lease' and datname = current_database()`
  return { ...(await readConnectionBudget(database)), ...(await database.one<{ nodes: number }>(sql)) }
}

/** Uses a connection of its own, because those of a running node may all be waiting. */
export async function inspectLocks(url: string): Promise<BlockingSession[]> {
  await using database = new Database(parseStoreUrl(url))
  return await readBlockingSessions(database)
}
