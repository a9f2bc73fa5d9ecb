// Checks for `troupe doctor` that a node could use its store. It changes nothing.
import { readClusterKeys } from './cluster-keys.ts'
import { checkLeaseUrl } from './connection-checks.ts'
import { Database } from './database.ts'
import { checkClock, checkServer, supportedVersion } from './schema.ts'
import { parseStoreUrl, readClusterSecret } from './store-options.ts'
import type { StoreOptions } from './store-options.ts'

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
