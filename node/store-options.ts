// The `store` option of a node, and its validation.
import { readFile } from 'node:fs/promises'
import { Fault } from '../runtime/faults/fault.ts'
import type { ClusterOptions } from './cluster/cluster-options.ts'

/** The shortest cluster secret, in characters. */
export const clusterSecretLengthMin = 16
/** How long a node may run actors after it last renewed its lease in PostgreSQL. */
export const storeLeaseMsDefault = 2_000
/** The shortest `lease_ms` of a store URL. */
export const storeLeaseMsMin = 1_000
/** The longest `lease_ms` of a store URL. */
export const storeLeaseMsMax = 60_000
/** How long a stopping node keeps retrying statements. */
export const storeStopMsMax = 10_000

export interface StoreOptions extends Pick<
  ClusterOptions,
  'listen' | 'announce' | 'tunnels' | 'labels' | 'mesh' | 'packetFilter'
> {
  /** A `postgres://` URL. Besides the parameters of `pg`, it may have `schema` (default `troupe`), `lease_ms` and `lease_url`. */
  readonly url: string
  /** The same on all nodes. Default: `TROUPE_CLUSTER_SECRET`, or the file that `TROUPE_CLUSTER_SECRET_FILE` names. */
  readonly secret?: string | undefined
  /** Under `troupe serve`, the host of the HTTP address. @internal */
  readonly httpHost?: string
}

export interface StoreAddress {
  /** Secret: it may contain the password. */
  readonly connectionString: string
  /** Host, port and database, for messages. */
  readonly label: string
  readonly schema: string
  readonly leaseMs: number
  /** Secret. A direct URL of the same database, so that a busy pooler cannot delay lease renewals. */
  readonly leaseUrl?: string
}

/** @throws {Fault} `store-invalid`, which never quotes the URL */
export function parseStoreUrl(text: unknown): StoreAddress {
  const url = typeof text === 'string' ? URL.parse(text.trim()) : null
  if (url === null || !/^postgres(ql)?:\/\//.test(url.href)) throw invalidUrl('it is not a postgres:// URL')
  // An unescaped separator would turn a part of the password into the port or path, which messages show.
  const isCut = url.username === '' && url.host !== '' && url.search.includes('@')
  if (isCut || url.pathname.includes('@') || url.hash !== '')
    throw invalidUrl('it has an unescaped character')
  const schema = url.searchParams.get('schema') ?? 'troupe'
  if (!/^[a-z_][a-z\d_]{0,62}$/.test(schema))
    throw invalidUrl('its schema must be up to 63 lower-case letters, digits and underscores')
  const leaseMs = Number(url.searchParams.get('lease_ms') ?? storeLeaseMsDefault)
  if (!Number.isInteger(leaseMs) || leaseMs < storeLeaseMsMin || leaseMs > storeLeaseMsMax)
    throw invalidUrl(`its lease_ms must be from ${storeLeaseMsMin} to ${storeLeaseMsMax}`)
  const leaseUrl = url.searchParams.get('lease_url')
  if (leaseUrl !== null && !/^postgres(ql)?:\/\//.test(URL.parse(leaseUrl)?.href ?? ''))
    throw invalidUrl('its lease_url must be a percent-encoded postgres:// URL')
  return {
    connectionString: url.href,
    label: `${url.host}${url.pathname}`,
    schema,
    leaseMs,
    ...(leaseUrl !== null && { leaseUrl }),
  }
}

/** @throws {Fault} `cluster-secret-invalid` */
export async function readClusterSecret(
  given: string | undefined,
  env: Readonly<Record<string, string | undefined>> = process.env,
): Promise<string> {
  const file = env['TROUPE_CLUSTER_SECRET_FILE'] ?? ''
  let text = given ?? env['TROUPE_CLUSTER_SECRET'] ?? ''
  if (text === '' && file !== '') {
    text = await readFile(file, 'utf8').catch((error: unknown) => {
      throw invalidSecret(`cannot be read: ${(error as Error).message}`)
    })
  }
  const secret = text.trim()
  if (secret.length >= clusterSecretLengthMin) return secret
  throw invalidSecret(secret === '' ? 'is not set' : `has fewer than ${clusterSecretLengthMin} characters`)
}

/** For an option of the embedded mode. */
export function conflictsWithStore(option: string): Fault {
  return new Fault('store-invalid', `Cannot use ${option} together with a PostgreSQL store`, {
    hint: 'Remove it. To copy existing data into the store, use "troupe store migrate".',
  })
}

function invalidUrl(reason: string): Fault {
  return new Fault('store-invalid', `Cannot use the store URL: ${reason}`, {
    hint: 'Write postgres://USER:PASSWORD@HOST:PORT/DATABASE with one host, and percent-encode the password.',
  })
}

function invalidSecret(reason: string): Fault {
  return new Fault('cluster-secret-invalid', `Cannot use a PostgreSQL store: the cluster secret ${reason}`, {
    hint: 'Set TROUPE_CLUSTER_SECRET to the same value on all nodes. Generate one with "openssl rand -hex 32".',
  })
}
