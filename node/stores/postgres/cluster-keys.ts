// The cluster's certificate authority and app key, which the database holds encrypted with the cluster secret.
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from '../../../runtime/faults/fault.ts'
import { Authority } from '../../cluster/trust/authority.ts'
import { makeClusterId } from '../../cluster/trust/cluster-id.ts'
import { FileCipher, saltBytes, scryptPowerDefault } from '../../cluster/trust/file-cipher.ts'
import { storeLeaseMsDefault } from '../../store-options.ts'
import type { KeyDerivationParams } from '../../cluster/trust/file-cipher.ts'
import type { Query } from './database.ts'

export interface ClusterKeys {
  readonly authority: Authority
  /** See `AppSettings.clusterKey`. */
  readonly appKey: string
  /** Encrypts with the cluster secret. */
  readonly cipher: FileCipher
}

/** A database or one of its transactions. */
export interface KeyTable {
  readonly schema: string
  readonly query: Query
}

interface KeyRow extends KeyDerivationParams {
  readonly secret_check: Uint8Array
  readonly authority: Uint8Array
  readonly app_key: Uint8Array
}

/**
 * Reads the keys, or creates them. Of several nodes that start together, the first insert wins.
 * @param appKey for a new cluster; random by default
 * @throws {Fault} `cluster-secret-wrong`
 */
export async function openClusterKeys(
  table: KeyTable,
  secret: string,
  appKey?: string,
): Promise<ClusterKeys> {
  for (;;) {
    const stored = await readClusterKeys(table, secret)
    if (stored !== undefined) return stored
    const authority = Authority.make(makeClusterId(), Date.now())
    const keys = { authority, appKey: appKey ?? randomBytes(32).toString('hex') }
    const cipher = await insertKeys(table, keys, secret)
    if (cipher !== undefined) return { ...keys, cipher }
  }
}

/** @throws {Fault} `cluster-secret-wrong` */
export async function readClusterKeys(table: KeyTable, secret: string): Promise<ClusterKeys | undefined> {
  const [row] = await table.query<KeyRow>(`select * from ${table.schema}.keys`)
  return row === undefined ? undefined : await decryptKeys(row, secret)
}

/** Replaces the secret and the authority, and on request the app key. Run it in a transaction. */
export async function rotateClusterSecret(
  table: KeyTable,
  secret: string,
  newSecret: string,
  { replacesAppKey = false }: { readonly replacesAppKey?: boolean } = {},
): Promise<void> {
  // Nodes with different authorities would share a cluster without being able to connect.
  await checkStopped(table, 'change the secret')
  const [row] = await table.query<KeyRow>(`delete from ${table.schema}.keys returning *`)
  if (row === undefined)
    throw new Fault('store-invalid', 'Cannot change the secret: the store has no cluster', {
      hint: 'Check the database and the schema in the URL.',
    })
  const { appKey: stored } = await decryptKeys(row, secret)
  // The identity app reads this form, and encrypts its records again when it starts.
  const appKey = replacesAppKey ? `${randomBytes(32).toString('hex')} replaces ${stored}` : stored
  await table.query(`delete from ${table.schema}.tokens`)
  await insertKeys(table, { authority: Authority.make(row.cluster, Date.now()), appKey }, newSecret)
}

/** Changes whenever a node runs. */
export async function leaseRenewals(table: KeyTable): Promise<string | undefined> {
  const sql = `select coalesce(sum(renewals), 0)::text as renewals from ${table.schema}.leases`
  return (await table.query<{ renewals: string }>(sql))[0]?.renewals
}

/** @returns the unchanged `leaseRenewals` @throws {Fault} `store-busy` */
export async function checkStopped(table: KeyTable, attempt: string): Promise<string | undefined> {
  const before = await leaseRenewals(table)
  await sleep(storeLeaseMsDefault)
  if ((await leaseRenewals(table)) === before) return before
  throw new Fault('store-busy', `Cannot ${attempt}: a node is running`, {
    hint: 'Stop all nodes first.',
  })
}

/** @returns undefined if the store already has keys */
async function insertKeys(
  table: KeyTable,
  { authority, appKey }: Omit<ClusterKeys, 'cipher'>,
  secret: string,
): Promise<FileCipher | undefined> {
  const params = { cluster: authority.cluster, salt: randomBytes(saltBytes), power: scryptPowerDefault }
  const cipher = await FileCipher.derive(secret, params)
  const encrypted = [
    cipher.encrypt('authority', authority.record()),
    cipher.encrypt('app_key', Buffer.from(appKey)),
  ]
  const inserted = await table.query(
    `insert into ${table.schema}.keys (cluster, salt, power, secret_check, authority, app_key)
    values ($1, $2, $3, $4, $5, $6) on conflict do nothing returning cluster`,
    [params.cluster, params.salt, params.power, cipher.check, ...encrypted],
  )
  return inserted.length > 0 ? cipher : undefined
}

async function decryptKeys(row: KeyRow, secret: string): Promise<ClusterKeys> {
  const cipher = await FileCipher.derive(secret, row)
  if (!cipher.hasCheck(row.secret_check))
    throw new Fault(
      'cluster-secret-wrong',
      `Cannot use the cluster ${row.cluster}: it has a different secret`,
      {
        hint: 'Use the TROUPE_CLUSTER_SECRET of the other nodes. For a separate cluster, add ?schema=NAME to the URL.',
      },
    )
  return {
    cipher,
    authority: Authority.read(row.cluster, cipher.decrypt('authority', row.authority)),
    appKey: Buffer.from(cipher.decrypt('app_key', row.app_key)).toString(),
  }
}
