// The settings with which a project runs on a host.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { serviceConfiguration } from '../../../node/cli/deploy-template.ts'
import { serve } from '../../../node/cli/serve.ts'
import { readArguments } from '../../../node/console/parser/arguments.ts'
import { addressOf } from '../../../node/server/http/limits/request-guard.ts'
import { databaseFault } from '../../../node/stores/postgres/database-faults.ts'
import { peerListenAddresses } from '../../../node/stores/postgres/peer-address.ts'
import { loadConfiguration } from '../../../node/service/configuration.ts'

const folder = mkdtempSync(join(tmpdir(), 'troupe-hosting-'))
afterAll(() => rmSync(folder, { recursive: true }))

function fileWith(text, name = 'troupe.yaml') {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}
const load = (text, env = {}) => loadConfiguration({ config: fileWith(text) }, env)
const hosted = { HTTP_HOST: '0.0.0.0', PORT: '8080', PROXY_HOPS: '2', DATABASE_URL: 'postgres://db/$&' }

test.each([
  [{}, undefined, false],
  [{ PORT: '3000' }, '127.0.0.1:3000', false],
  [hosted, '0.0.0.0:8080', 2],
])('the generated file with %j listens on %s, also with a BOM and CRLF', async (env, http, behindProxy) => {
  const { settings } = await load(`\uFEFF${serviceConfiguration.replaceAll('\n', '\r\n')}`, env)
  expect([settings.http, settings.behindProxy, settings.store]).toEqual([http, behindProxy, undefined])
})

test('a missing variable is refused, unless its setting is overridden', async () => {
  const text = serviceConfiguration.replace('# store:', 'store:')
  expect((await load(text, hosted)).settings.store).toBe(hosted.DATABASE_URL)
  expect((await load(text, { TROUPE_STORE: 'postgres://other' })).settings.store).toBe('postgres://other')
  await expect(load(text)).rejects.toThrow(/"store".*DATABASE_URL is not set/)
  await expect(load(`config:\n  shop:\n    key: !env \${KEY}`)).rejects.toThrow(/"shop.key".*KEY is not set/)
  await expect(load('http: !env PORT')).rejects.toThrow(/after !env/)
})

test('a list is split at commas, and nested variables are refused', async () => {
  expect((await load(`allowedHosts: !env \${H}`, { H: 'a.test, b.test' })).settings.allowedHost).toEqual([
    'a.test',
    'b.test',
  ])
  await expect(load(`name: !env \${A:-\${B}}`, { A: 'x' })).rejects.toThrow(/after !env/)
})

test('a file without the tag reads no variable', async () => {
  const { settings, config } = await load(`config:\n  shop:\n    text: \${PORT}`, hosted)
  expect([settings.http, settings.store, config]).toEqual([
    undefined,
    undefined,
    { shop: { text: `\${PORT}` } },
  ])
})

test("the chart's file applies on top of the project's", async () => {
  const base = `${serviceConfiguration}allowedHosts: [shop.example.com]\nconfig: { shop: { a: 1, b: 1 } }`
  const chart =
    'apps: [healing]\nallowedHosts: []\nhttp: 0.0.0.0:7400\nbehindProxy: false\nconfig: { shop: { b: 2 } }'
  expect(await load(chart, { ...hosted, TROUPE_BASE_CONFIG: fileWith(base, 'base.yaml') })).toMatchObject({
    settings: {
      app: [join(folder, 'app.ts'), 'healing'],
      allowedHost: ['shop.example.com'],
      http: '0.0.0.0:7400',
      behindProxy: false,
    },
    config: { shop: { a: 1, b: 2 } },
  })
})

test.each([
  ['--strict', 'socket'],
  ['--behind-proxy --strict', 'edge'],
  ['--behind-proxy 0', 'socket'],
  ['--behind-proxy 2 --strict', 'visitor'],
  ['--behind-proxy=2', 'visitor'],
])('with %s, the address of a request is that of the %s', async (line, expected) => {
  const { values } = await readArguments(
    serve,
    line.split(' ').map((text) => ({ text })),
  )
  const request = {
    headers: { 'x-forwarded-for': 'invented, visitor, edge' },
    socket: { remoteAddress: 'socket' },
  }
  expect(addressOf(request, (await loadConfiguration(values, {})).settings)).toBe(expected)
})

test.each([
  ['0.0.0.0', '/ip4/0.0.0.0/tcp/0', []],
  ['127.0.0.1', '/ip4/127.0.0.1/tcp/0', ['warn']],
])('with HTTP on %s, other nodes connect to %s', (httpHost, address, logged) => {
  const levels = []
  const host = {
    events: { log: (level) => levels.push(level) },
  }
  expect([peerListenAddresses({ url: 'postgres://db/shop', httpHost }, host), levels]).toEqual([
    [address],
    logged,
  ])
})

test('a private authority gets a hint at sslrootcert', () => {
  const error = Object.assign(new Error('self-signed certificate'), { code: 'SELF_SIGNED_CERT_IN_CHAIN' })
  expect(databaseFault(error, { label: 'db' }).hint).toContain('sslrootcert')
})
