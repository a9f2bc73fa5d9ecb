// A file at a URL gives the same rows as that file on disk.
import { readFileSync } from 'node:fs'
import { once } from 'node:events'
import { createServer } from 'node:https'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { followRedirect, isPublicAddress } from '../../../actors/pipelines/connectors/http/redirect.ts'
import { api, project, selfSign } from './fixtures.ts'

const rows = Array.from({ length: 300 }, (_, id) => ({ id, city: `Город "${id % 7}", юг`, zip: `0${id}` }))

test.for(['csv', 'csv.gz', 'json', 'jsonl', 'parquet', 'xlsx'])('reads %s', async (extension) => {
  const { write, read, path } = project()
  const file = { path: `a.${extension}` }
  await write(file, rows)
  const url = await api((_, response) => (response.write(readFileSync(path(file.path))), ''))
  const fetched = await read({ connector: 'http-file', url, format: extension.replace('.gz', '') })
  expect(fetched.rows).toHaveLength(rows.length)
  expect(fetched.rows).toEqual((await read(file)).rows)
})

test('refuses an error, and takes its format from the URL', async () => {
  const url = await api((request, response) => {
    response.writeHead(request.url.pathname === '/a.csv' ? 200 : 404)
    return 'id\n1\n'
  })
  const { read } = project()
  await expect(read({ connector: 'http-file', url, format: 'csv' })).rejects.toThrow('status 404')
  await expect(read({ connector: 'http-file', url })).rejects.toThrow('"format"')
  expect((await read({ connector: 'http-file', url: `${url}/a.csv?v=1` })).rows).toEqual([{ id: 1 }])
})

test('follows a redirect to another origin without the credentials, also back to its own', async () => {
  const seen: unknown[] = []
  const other = await api(({ raw }, response) => {
    seen.push(raw.headers)
    response.writeHead(302, { location: `${url}/content` })
  })
  const url = await api(({ url: { pathname }, raw }, response) => {
    if (pathname !== '/content') return void response.writeHead(307, { location: other })
    seen.push(raw.headers)
    return 'id\n1\n'
  })
  const source = { connector: 'http-file', url, format: 'csv', token: 'private', headers: { key: 'private' } }
  expect((await project().read(source)).rows).toEqual([{ id: 1 }])
  expect([seen.length, JSON.stringify(seen).includes('private')]).toEqual([2, false])
})

test.for(['127.0.0.1', 'localhost', '[::ffff:127.0.0.1]'])(
  'a public address does not lead to %s',
  async (host) => {
    let requests = 0
    const url = new URL((await api(() => ++requests)).replace('127.0.0.1', host))
    const following = followRedirect(url, { isFromPublic: true, signal: new AbortController().signal })
    await expect(following).rejects.toThrow('to a private one')
    expect(requests).toBe(0)
  },
)

test('tells public addresses from private ones', () => {
  const others = [
    '10.1.2.3',
    '172.16.0.1',
    '192.168.0.1',
    '169.254.0.1',
    '100.64.0.1',
    '0.0.0.0',
    '::1',
    'fd00::1',
  ]
  expect([...others, '8.8.8.8', '2a00:1450::1'].filter(isPublicAddress)).toEqual(['8.8.8.8', '2a00:1450::1'])
})

test('reads over HTTPS, through a redirect, and only from a trusted server', async () => {
  const { folder, path, read } = project()
  selfSign(folder, 'subjectAltName=IP:127.0.0.1')
  const tls = { key: readFileSync(path('key')), cert: readFileSync(path('cert')) }
  async function serve(respond) {
    const server = createServer(tls, respond).listen(0, '127.0.0.1')
    onTestFinished(() => server.close().closeAllConnections())
    await once(server, 'listening')
    return `https://127.0.0.1:${server.address().port}/a.csv`
  }
  const content = await serve((_, response) => response.end('id\n1\n'))
  const url = await serve((_, response) => response.writeHead(302, { location: content }).end())
  const untrusted = followRedirect(new URL(content), {
    isFromPublic: false,
    signal: new AbortController().signal,
  })
  await expect(untrusted).rejects.toThrow('self-signed')
  const trusted = getCACertificates()
  onTestFinished(() => setDefaultCACertificates(trusted))
  setDefaultCACertificates([tls.cert])
  expect((await read({ connector: 'http-file', url })).rows).toEqual([{ id: 1 }])
})

test.for(['a.jsonl.gz', 'a.jsonl'])('unpacks the S3 object %s with a Content-Encoding once', async (path) => {
  const endpoint = await api((_, response) => {
    response.writeHead(200, { 'content-encoding': 'gzip' }).write(gzipSync('{"id":1}\n'))
    return ''
  })
  const source = { connector: 's3', endpoint, bucket: 'b', accessKeyId: 'a', secretAccessKey: 's', path }
  expect((await project().read(source)).rows).toEqual([{ id: 1 }])
})
