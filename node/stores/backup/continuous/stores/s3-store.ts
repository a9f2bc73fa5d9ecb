// Keeps a backup's objects below a prefix in S3 or a compatible store.
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { loadS3 } from '../../../../platform/s3/load.ts'
import { credentialsFrom } from './s3-credentials.ts'
import { joinPages } from './contract.ts'
import type { S3Connection } from '../../../../platform/s3/connection.ts'
import type { ObjectStore, Page } from './contract.ts'

const requestTimeoutMs = 60_000
/** About six seconds in all: longer than a burst of throttling, and shorter than a call between nodes may take. */
const retryDelaysMs = [100, 200, 400, 800, 1_600, 3_200]
const notImplemented = 501
const wrongEtag = `"${'0'.repeat(32)}"`
const probeAttemptsMax = 10

/** @throws {Fault} `argument-invalid` */
export function s3Store(location: string, variables: NodeJS.ProcessEnv, signal?: AbortSignal): ObjectStore {
  // Compose passes a variable that is not set as an empty one.
  const env = Object.fromEntries(Object.entries(variables).filter(([, value]) => value !== ''))
  const [, bucket, path = ''] = /^s3:\/\/([^/]+)\/*(.*?)\/*$/.exec(location) ?? []
  const region = env['AWS_REGION'] ?? 'us-east-1'
  const credentials = credentialsFrom(env)
  if (bucket === undefined || credentials === undefined) {
    throw new Fault(
      'argument-invalid',
      `Cannot use the backup: ${bucket === undefined ? 'its URL is not s3://BUCKET/PREFIX' : 'there are no credentials'}`,
      {
        hint: 'For S3, set AWS_REGION or AWS_ENDPOINT_URL, and either AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE, or AWS_PROFILE.',
      },
    )
  }
  const endpoint = env['AWS_ENDPOINT_URL'] ?? `https://s3.${region}.amazonaws.com`
  if ((env['AWS_ENDPOINT_URL_S3'] ?? endpoint) !== endpoint)
    process.emitWarning(
      `The backup ignores AWS_ENDPOINT_URL_S3, and uses ${URL.parse(endpoint)?.origin ?? endpoint}. Set AWS_ENDPOINT_URL to choose another store.`,
    )
  let connection: S3Connection | undefined
  const settings = { endpoint, bucket, region, credentials, timeoutMs: requestTimeoutMs, retryDelaysMs }
  const root = path === '' ? '' : `${path}/`
  const withClient = async <T>(request: (client: S3Connection) => Promise<T>): Promise<T> => {
    try {
      const Connection = await loadS3()
      return await request((connection ??= new Connection(settings, signal)))
    } catch (error) {
      throw Fault.wrap(error, 'backup-failed', `Cannot reach ${location}`)
    }
  }
  async function* pages(prefix: string): AsyncGenerator<Page> {
    let token: string | undefined
    do {
      const from = token
      const { objects, next } = await withClient((client) => client.page(root + prefix, from))
      yield objects.map(({ name, version }) => [name.slice(root.length), version])
      token = next
    } while (token !== undefined)
  }
  let conditions: Conditions | undefined
  return {
    location,
    keepsVersions: () => connection?.hasSeenVersions === true,
    get: (name) => withClient((client) => client.get(root + name)),
    put: (name, bytes) => withClient((client) => client.put(root + name, bytes)),
    putIf: (name, bytes, version) =>
      withClient(async (client) => {
        conditions ??= await probeConditions(client, `${root}probe`)
        if (conditions === 'none') return await client.putIf(root + name, bytes, version, 'client')
        return await client.putIf(root + name, bytes, version && spelled(version, conditions))
      }),
    pages,
    list: (prefix) => joinPages(pages(prefix)),
    remove: (name) => withClient((client) => client.remove(root + name)),
  }
}

/** How a store wants the ETag in `If-Match`. Ceph wants it bare. Some stores reject the condition, and some ignore it. */
type Conditions = 'quoted' | 'bare' | 'none'

const spelled = (etag: string, form: Conditions): string =>
  form === 'bare' ? etag.replaceAll('"', '') : etag

/** A form works if the store refuses a wrong ETag in it, and accepts the right one. */
async function probeConditions(client: S3Connection, key: string): Promise<Conditions> {
  // Each write has new bytes, because a repeated request would take the same ones for its own success.
  const accepts = async (etag: string, form: Conditions): Promise<boolean> =>
    (await client.putIf(key, Buffer.from(crypto.randomUUID()), spelled(etag, form))) !== undefined
  const current = async (): Promise<string> => (await client.get(key))?.version ?? wrongEtag
  await client.put(key, Buffer.from('probe'))
  try {
    for (let attempt = 0; attempt < probeAttemptsMax; attempt++) {
      const etag = await current()
      for (const form of ['quoted', 'bare'] as const)
        if (await accepts(etag, form)) return (await accepts(wrongEtag, form)) ? 'none' : form
      // Otherwise another node has probed at the same time.
      if ((await current()) === etag) return 'none'
    }
  } catch (error) {
    if (Fault.is(error) && error.details?.['s3Status'] === notImplemented) return 'none'
    throw error
  }
  throw new Error(`${key} keeps changing`)
}
