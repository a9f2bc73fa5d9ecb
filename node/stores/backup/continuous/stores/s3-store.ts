// Keeps a backup's objects below a prefix in S3 or a compatible store.
import { Fault } from '../../../../../runtime/fault.ts'
import { S3Client } from '../../../../platform/s3-client.ts'
import { backupRetries } from '../../../../platform/s3-failures.ts'
import { credentialsFrom } from './s3-credentials.ts'
import { joinPages } from './contract.ts'
import type { ObjectStore, Page } from './contract.ts'

const requestTimeoutMs = 60_000
const notImplemented = 501

/** @throws {Fault} `argument-invalid` */
export function s3Store(location: string, env: NodeJS.ProcessEnv, signal?: AbortSignal): ObjectStore {
  const [, bucket, path = ''] = /^s3:\/\/([^/]+)\/*(.*?)\/*$/.exec(location) ?? []
  const region = env['AWS_REGION'] ?? 'us-east-1'
  const credentials = credentialsFrom(env, region)
  if (bucket === undefined || credentials === undefined) {
    throw new Fault(
      'argument-invalid',
      `Cannot use the backup: ${bucket === undefined ? 'its URL is not s3://BUCKET/PREFIX' : 'there are no credentials'}`,
      {
        hint: 'For S3, set AWS_REGION or AWS_ENDPOINT_URL, and either AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE.',
      },
    )
  }
  const endpoint = env['AWS_ENDPOINT_URL'] ?? `https://s3.${region}.amazonaws.com`
  if ((env['AWS_ENDPOINT_URL_S3'] ?? endpoint) !== endpoint)
    process.emitWarning(
      `The backup ignores AWS_ENDPOINT_URL_S3, and uses ${URL.parse(endpoint)?.origin ?? endpoint}. Set AWS_ENDPOINT_URL to choose another store.`,
    )
  let keepsVersions = false
  const options = { endpoint, bucket, region, timeoutMs: requestTimeoutMs }
  const root = path === '' ? '' : `${path}/`
  const withClient = async <T>(request: (client: S3Client) => Promise<T>): Promise<T> => {
    try {
      const client = new S3Client({ ...options, ...(await credentials()) }, signal)
      client.retries = backupRetries
      const result = await request(client)
      keepsVersions ||= client.hasSeenVersions
      return result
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
  let hasConditions: boolean | undefined
  return {
    location,
    keepsVersions: () => keepsVersions,
    get: (name) => withClient((client) => client.getVersioned(root + name)),
    put: (name, bytes) => withClient((client) => client.put(root + name, bytes)),
    putIf: (name, bytes, version) =>
      withClient(async (client) => {
        hasConditions ??= await enforcesConditions(client, `${root}probe`)
        return await client.putIf(root + name, bytes, version, hasConditions ? 'store' : 'client')
      }),
    pages,
    list: (prefix) => joinPages(pages(prefix)),
    remove: (name) => withClient((client) => client.remove(root + name)),
  }
}

/** Some compatible stores reject the condition of a write, and some ignore it. */
async function enforcesConditions(client: S3Client, key: string): Promise<boolean> {
  await client.put(key, Buffer.from('probe'))
  try {
    // Other bytes, because a repeated request would take the same ones for its own success.
    return (await client.putIf(key, Buffer.from('ignored'), `"${'0'.repeat(32)}"`)) === undefined
  } catch (error) {
    if (Fault.is(error) && error.details?.['s3Status'] === notImplemented) return false
    throw error
  }
}
