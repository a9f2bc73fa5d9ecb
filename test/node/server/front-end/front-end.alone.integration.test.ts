import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { defineApp } from 'troupe'
import { expect, onTestFinished, test } from 'vitest'
import { serveInProcess, serveProcesses } from '../../../support/serve.ts'

test('serves the files of a build unchanged, and nothing beside them', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-front-end-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const dist = join(folder, 'dist')
  const contentSecurityPolicy = { 'img-src': ['https://images.example.com'] }
  await using service = await serveInProcess({
    apps: [defineApp({ name: 'shop', web: { dir: pathToFileURL(dist), contentSecurityPolicy } })],
  })
  const get = (path: string, headers = {}) => fetch(`${service.url}${path}`, { headers })
  expect(await (await get('/')).json()).toMatchObject({ error: { code: 'front-end-unavailable' } })

  mkdirSync(join(dist, 'assets'), { recursive: true })
  const sizes = { 'index.html': 100, 'assets/a b ü.js': 300_000, 'assets/100%.png': 70_000, 'empty.css': 0 }
  for (const [name, size] of Object.entries(sizes)) {
    const bytes = randomBytes(size)
    writeFileSync(join(dist, name), bytes)
    for (const encoding of ['gzip', 'identity']) {
      const response = await get(`/${encodeURI(name)}?v=1`, { 'accept-encoding': encoding })
      expect(bytes.equals(await response.bytes())).toBe(true)
      expect(
        (await get(`/${encodeURI(name)}`, { 'if-none-match': response.headers.get('etag') })).status,
      ).toBe(304)
    }
  }

  const page = await get('/orders/7', { accept: 'text/html' })
  expect((await page.bytes()).length).toBe(100)
  expect(page.headers.get('content-security-policy')).toContain(
    "img-src 'self' data: blob: https://images.example.com",
  )
  writeFileSync(join(folder, 'secret'), 'secret')
  writeFileSync(join(dist, '.env'), 'secret')
  symlinkSync(join(folder, 'secret'), join(dist, 'link'))
  for (const path of ['/..%2fsecret', '/.env', '/link', '/a%00', '/assets/old.js', '/assets'])
    expect([path, (await get(path)).status]).toEqual([path, 404])
  expect((await get('/api/v1/nothing', { accept: 'text/html' })).status).toBe(404)
})

test("allows a page to connect to the cluster's other nodes, without configuration", async () => {
  const apps = [fileURLToPath(new URL('./site-app.ts', import.meta.url))]
  await using cluster = await serveProcesses({
    count: 2,
    apps,
    env: { TROUPE_THREADS: '0' },
    sharesOrigins: false,
  })
  for (const [node, other] of [cluster.nodes, cluster.nodes.toReversed()]) {
    const page = await node!.fetch('/')
    expect(page.headers.get('content-security-policy')).toContain(other!.url.replace('http', 'ws'))
    const session = await other!.fetch('/api/v1/session', { headers: { origin: node!.url } })
    expect([session.status, session.headers.get('access-control-allow-origin')]).toEqual([200, node!.url])
    expect(
      (await other!.fetch('/api/v1/session', { headers: { origin: 'http://127.0.0.1:1' } })).status,
    ).toBe(403)
  }
})
