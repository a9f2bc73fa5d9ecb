// Whose credentials and settings a request to S3 uses, and uploads in several parts. Every server is on loopback.
import { hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, onTestFinished, test, vi } from 'vitest'
import { S3Client } from '../../../node/platform/s3/client.ts'
import { objectStore } from '../../../node/stores/backup/continuous/object-store.ts'
import type { IncomingHttpHeaders } from 'node:http'

interface Seen {
  method: string
  url: URL
  headers: IncomingHttpHeaders
  body: Buffer
}

const keys = { bucket: 'b', accessKeyId: 'project', secretAccessKey: 'secret' }
const keyOf = ({ headers }: Seen) => /Credential=(\w+)\/\d+\/([\w-]+)/.exec(headers.authorization!)?.slice(1)

/** Without a reply, the request gets no response. */
async function serve(reply: (request: Seen) => [number, string] | undefined = () => [200, '']) {
  const seen: Seen[] = []
  const server = createServer((request, response) => {
    void buffer(request).then(
      (body) => {
        seen.push({
          method: request.method!,
          url: new URL(request.url!, endpoint),
          headers: request.headers,
          body,
        })
        const answer = reply(seen.at(-1)!)
        if (answer !== undefined)
          response.writeHead(answer[0], { etag: `"${hash('md5', body)}"` }).end(answer[1])
      },
      () => {},
    )
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const endpoint: string = `http://127.0.0.1:${(server.address() as { port: number }).port}`
  return { endpoint, seen }
}

function fileWith(content: string | Buffer): string {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-s3-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'file'), content)
  return join(folder, 'file')
}

/** Replaces all AWS variables. Returns a mock of the metadata services of instances and containers. */
async function operatorWith(config: string, variables: (metadata: string) => Record<string, string>) {
  const Expiration = new Date(Date.now() + 3_600_000).toISOString()
  const role = JSON.stringify({ AccessKeyId: 'role', SecretAccessKey: 's', Token: 't', Expiration })
  const metadata = await serve(({ url }) => [200, url.pathname.endsWith('/role') ? role : 'role'])
  onTestFinished(() => void vi.unstubAllEnvs())
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) vi.stubEnv(name, undefined)
  for (const [name, value] of Object.entries({
    AWS_EC2_METADATA_SERVICE_ENDPOINT: metadata.endpoint,
    AWS_CONFIG_FILE: fileWith(config),
    AWS_SHARED_CREDENTIALS_FILE: fileWith(''),
    AWS_DEFAULTS_MODE: 'auto',
    ...variables(metadata.endpoint),
  }))
    vi.stubEnv(name, value)
  return metadata
}

test("a project's client sends the same request whatever the operator has configured", async () => {
  const { endpoint, seen } = await serve()
  const request = async () => {
    await new S3Client({ endpoint, ...keys }).put('./a', Buffer.from('1'))
    const { authorization, 'x-amz-date': _, 'amz-sdk-invocation-id': __, ...headers } = seen.at(-1)!.headers
    return {
      headers,
      key: keyOf(seen.at(-1)!),
      path: seen.at(-1)!.url.pathname,
      scheme: authorization?.split(' ')[0],
    }
  }
  await operatorWith('', () => ({}))
  const plain = await request()
  expect(plain).toMatchObject({ key: ['project', 'us-east-1'], path: '/b/a' })
  const profile =
    '[profile op]\nregion=eu-north-1\nuse_fips_endpoint=true\naws_access_key_id=op\naws_secret_access_key=s'
  const metadata = await operatorWith(profile, (other) => ({
    AWS_PROFILE: 'op',
    AWS_ACCESS_KEY_ID: 'operator',
    AWS_SECRET_ACCESS_KEY: 's',
    AWS_SESSION_TOKEN: 'operator',
    AWS_REGION: 'eu-west-1',
    AWS_ENDPOINT_URL: other,
    AWS_ENDPOINT_URL_S3: other,
    AWS_CONTAINER_CREDENTIALS_FULL_URI: `${other}/role`,
    AWS_USE_DUALSTACK_ENDPOINT: 'true',
    AWS_REQUEST_CHECKSUM_CALCULATION: 'WHEN_SUPPORTED',
    AWS_RESPONSE_CHECKSUM_VALIDATION: 'nonsense',
    AWS_AUTH_SCHEME_PREFERENCE: 'sigv4a',
    AWS_MAX_ATTEMPTS: 'nonsense',
    AWS_RETRY_MODE: 'adaptive',
    AWS_SDK_UA_APP_ID: 'operator',
  }))
  expect(await request()).toEqual(plain)
  await expect(new S3Client({ endpoint, bucket: 'b' } as never).get('a')).rejects.toThrow('credential')
  expect([seen.length, metadata.seen.length]).toEqual([2, 0])
})

test.for([
  ['a profile', () => ({ AWS_PROFILE: 'op' }), 'op'],
  [
    'the role of a container',
    (url: string) => ({ AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/role` }),
    'role',
  ],
  ['the role of an instance, if asked to', () => ({ AWS_EC2_METADATA_DISABLED: 'false' }), 'role'],
] as const)('a backup uses %s', async ([, variables, key]) => {
  const { endpoint, seen } = await serve()
  const profile = '[profile op]\naws_access_key_id=op\naws_secret_access_key=s'
  const metadata = await operatorWith(profile, (url) => ({ AWS_ENDPOINT_URL: endpoint, ...variables(url) }))
  await objectStore('s3://b/shop').put('a', Buffer.from('1'))
  expect(seen.map(keyOf)).toEqual([[key, 'us-east-1']])
  expect(metadata.seen.length > 0).toBe(key === 'role')
})

test('a backup without credentials does not ask the metadata service', async () => {
  const { endpoint, seen } = await serve()
  const metadata = await operatorWith('[profile op]\nregion=eu-west-1', () => ({
    AWS_ENDPOINT_URL: endpoint,
  }))
  expect(() => objectStore('s3://b/shop')).toThrow('there are no credentials')
  vi.stubEnv('AWS_PROFILE', 'op')
  await expect(objectStore('s3://b/shop').get('a')).rejects.toThrow('Cannot use the AWS profile op')
  expect([...seen, ...metadata.seen]).toEqual([])
})

function multipart({ url }: Seen): [number, string] {
  return [
    200,
    url.searchParams.has('uploads') ? '<Result><UploadId>u</UploadId></Result>' : '<Result></Result>',
  ]
}

test('uploads parts with checksums, and repeats a completion that fails after status 200', async () => {
  const bytes = randomBytes(11 * 1024 * 1024)
  const file = fileWith(bytes)
  symlinkSync(file, `${file}.link`)
  let completions = 0
  const { endpoint, seen } = await serve((request) =>
    request.method === 'POST' && request.url.searchParams.has('uploadId') && ++completions === 1
      ? [200, '<Error><Code>InternalError</Code></Error>']
      : multipart(request),
  )
  await new S3Client({ endpoint, ...keys }).upload('a', `${file}.link`)
  const numberOf = ({ url }: Seen) => Number(url.searchParams.get('partNumber'))
  const parts = seen.filter(numberOf).toSorted((a, b) => numberOf(a) - numberOf(b))
  expect(Buffer.concat(parts.map(({ body }) => body)).equals(bytes)).toBe(true)
  for (const { headers, body } of parts) expect(headers['content-md5']).toBe(hash('md5', body, 'base64'))
  expect(completions).toBe(2)
})

test.for(['refused', 'cancelled'])('removes the parts of an upload that is %s', async (outcome) => {
  const controller = new AbortController()
  const { endpoint, seen } = await serve((request) => {
    if (request.method === 'POST') return multipart(request)
    if (outcome === 'cancelled') controller.abort(new Error('cancelled'))
    return [403, `<Error><Code>AccessDenied</Code><Message>${request.method} refused</Message></Error>`]
  })
  const client = new S3Client({ endpoint, ...keys }, controller.signal)
  await expect(client.upload('a', fileWith(Buffer.alloc(6 * 1024 * 1024)))).rejects.toThrow(
    outcome === 'refused' ? 'S3 returned 403 AccessDenied for b/a: PUT refused' : 'cancelled',
  )
  expect(seen.filter(({ method }) => method === 'DELETE')).toHaveLength(1)
})

test('transfers an empty file', async () => {
  const { endpoint, seen } = await serve()
  const [client, file] = [new S3Client({ endpoint, ...keys }), fileWith('old')]
  await client.download('a', file)
  expect(readFileSync(file, 'utf8')).toBe('')
  await client.upload('a', file)
  expect(seen.at(-1)).toMatchObject({ method: 'PUT', headers: { 'content-length': '0' } })
})

test("repeats a request after a proxy's error page, but not after a timeout", async () => {
  const proxy = await serve(() => [522, '<html><body>Origin is down<br></html>'])
  await expect(new S3Client({ endpoint: proxy.endpoint, ...keys }).get('a')).rejects.toMatchObject({
    message: expect.stringContaining('S3 returned 522'),
    hint: expect.stringContaining('Try again later'),
  })
  const silent = await serve(() => undefined)
  await expect(new S3Client({ endpoint: silent.endpoint, ...keys, timeoutMs: 500 }).get('a')).rejects.toThrow(
    'timeout',
  )
  expect([proxy.seen.length, silent.seen.length]).toEqual([4, 1])
})

test('a read ends at its timeout or its cancellation, also after a garbage collection', async () => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc')
  const cancel = new AbortController()
  let ticks = 0
  const server = createServer((_, response) => {
    response.writeHead(200, { 'content-length': 1e6 }).write('x')
    const timer = setInterval(() => {
      collect()
      response.write('x')
      if (++ticks === 8) cancel.abort(new Error('Cancelled'))
    }, 300)
    response.on('close', () => clearInterval(timer))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const folder = mkdtempSync(join(tmpdir(), 'troupe-s3-'))
  onTestFinished(() => {
    server.close().closeAllConnections()
    rmSync(folder, { recursive: true })
  })
  const options = { ...keys, endpoint: `http://127.0.0.1:${(server.address() as { port: number }).port}` }
  const clients = [new S3Client(options, cancel.signal), new S3Client({ ...options, timeoutMs: 3_000 })]
  const reads = clients.flatMap((client, index) => [
    client.get('a'),
    client.download('a', join(folder, `${index}`)),
  ])
  expect(await Promise.allSettled(reads)).toMatchObject(
    [{ message: 'Cancelled' }, { name: 'TimeoutError' }].flatMap((reason) => [{ reason }, { reason }]),
  )
})
