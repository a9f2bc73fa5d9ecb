// The parts of S3 and STS that a backup uses, on loopback. S3 accepts only the keys that STS has issued.
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'
import type { IncomingMessage } from 'node:http'

type Reply = [status: number, body: string | Buffer, etag?: string]

const role = 'arn:aws:iam::123456789012:role/backup'
/** `lost` resets the connection after the request has taken effect, and `torn` within the body of the response. */
export type Mishap = 'reset' | 'lost' | 'torn' | 'slow' | undefined

const error = (status: number, code: string, message?: string): Reply => [
  status,
  `<Error><Code>${code}</Code>${message === undefined ? '' : `<Message>${message}</Message>`}</Error>`,
]
const stsError = (status: number, code: string): Reply => [
  status,
  `<ErrorResponse>${String(error(status, code)[1])}</ErrorResponse>`,
]
const etagOf = (bytes: Buffer) => `"${hash('md5', bytes)}"`

/** With `bare`, the store wants the ETag of `If-Match` without its quotes, as Ceph does. */
export async function startMockS3(conditions: 'enforced' | 'bare' | 'ignored' | 'rejected' = 'enforced') {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-mock-s3-'))
  const tokenFile = join(folder, 'token')
  writeFileSync(tokenFile, 'first.jwt.token\n')
  const objects = new Map<string, Buffer>()
  const state = {
    requests: 0,
    sessions: 0,
    sessionMs: 3_600_000,
    isVersioned: false,
    /** Accepts one write a second for each name, as Google Cloud Storage does. */
    limitsWrites: false,
    /** For the next requests to S3. */
    mishaps: [] as Mishap[],
  }
  const writtenMs = new Map<string, number>()

  function sts({ headers }: IncomingMessage, form: URLSearchParams): Reply {
    const isValid =
      headers['content-type']?.startsWith('application/x-www-form-urlencoded') === true &&
      form.get('Action') === 'AssumeRoleWithWebIdentity' &&
      form.get('Version') === '2011-06-15' &&
      /^[\w+=,.@-]{2,64}$/.test(form.get('RoleSessionName') ?? '')
    if (!isValid) return stsError(400, 'ValidationError')
    if (form.get('WebIdentityToken') !== readFileSync(tokenFile, 'utf8').trim())
      return stsError(400, 'InvalidIdentityToken')
    if (form.get('RoleArn') !== role) return stsError(403, 'AccessDenied')
    const keys = `<AccessKeyId>key${++state.sessions}</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
      <SessionToken>session${state.sessions}</SessionToken>
      <Expiration>${new Date(Date.now() + state.sessionMs).toISOString()}</Expiration>`
    return [
      200,
      `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>${keys}</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
    ]
  }

  function put({ headers }: IncomingMessage, key: string, body: Buffer): Reply {
    // Every bucket here has Object Lock's rule for uploads.
    if (headers['content-md5'] === undefined) return error(400, 'InvalidRequest', 'Content-MD5 is required')
    if (headers['content-md5'] !== hash('md5', body, 'base64')) return error(400, 'BadDigest')
    if (state.limitsWrites && performance.now() - (writtenMs.get(key) ?? -Infinity) < 1_000)
      return error(429, 'SlowDown')
    const [stored, match, noneMatch] = [objects.get(key), headers['if-match'], headers['if-none-match']]
    if ((match ?? noneMatch) !== undefined && conditions !== 'ignored') {
      if (conditions === 'rejected') return error(501, 'NotImplemented')
      if (match !== undefined && stored === undefined) return error(404, 'NoSuchKey')
      const quoted = conditions === 'bare' ? `"${match}"` : match
      if (stored !== undefined && quoted !== etagOf(stored)) return error(412, 'PreconditionFailed')
    }
    objects.set(key, body)
    writtenMs.set(key, performance.now())
    return [200, '', etagOf(body)]
  }

  function s3(request: IncomingMessage, body: Buffer): Reply {
    const { headers, method } = request
    const session = Number(/Credential=key(\d+)\//.exec(headers.authorization ?? '')?.[1])
    if (!(session <= state.sessions) || headers['x-amz-security-token'] !== `session${session}`)
      return error(400, 'InvalidToken', 'The provided token is malformed')
    const { pathname, searchParams } = new URL(request.url!, 'http://127.0.0.1')
    const key = pathname.slice('/bucket/'.length)
    if (method === 'PUT') return put(request, key, body)
    if (method === 'DELETE') return (objects.delete(key), [204, ''])
    const stored = objects.get(key)
    if (key !== '') return stored === undefined ? error(404, 'NoSuchKey') : [200, stored, etagOf(stored)]
    const listed = [...objects].filter(([name]) => name.startsWith(searchParams.get('prefix')!))
    return [
      200,
      `<ListBucketResult>${listed
        .map(([name, bytes]) => `<Contents><Key>${name}</Key><ETag>${etagOf(bytes)}</ETag></Contents>`)
        .join('')}</ListBucketResult>`,
    ]
  }

  const server = createServer((request, response) => {
    state.requests++
    void buffer(request).then((body) => {
      const mishap = request.method === 'POST' ? undefined : state.mishaps.shift()
      if (mishap === 'reset') return request.socket.resetAndDestroy()
      if (mishap === 'slow') return response.writeHead(503).end(error(503, 'SlowDown')[1])
      const [status, content, etag] =
        request.method === 'POST' ? sts(request, new URLSearchParams(String(body))) : s3(request, body)
      if (mishap === 'lost') return request.socket.resetAndDestroy()
      if (state.isVersioned && etag !== undefined)
        response.setHeader('x-amz-version-id', `v${state.requests}`)
      if (mishap === 'torn' && content.length > 0)
        return response
          .writeHead(status, { 'content-length': content.length })
          .write(content.slice(0, -1), () => request.socket.destroy())
      return response.writeHead(status, etag === undefined ? {} : { etag }).end(content)
    })
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => {
    server.close().closeAllConnections()
    rmSync(folder, { recursive: true })
  })
  const endpoint = `http://127.0.0.1:${(server.address() as { port: number }).port}`
  const env = {
    AWS_ENDPOINT_URL: endpoint,
    AWS_ENDPOINT_URL_STS: endpoint,
    AWS_ACCESS_KEY_ID: undefined,
    AWS_ROLE_ARN: role,
    AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
  }
  return { env, state, tokenFile, objects }
}
