// Merging and validating the service's configuration, and the doctor's rules.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { defineApp } from 'troupe'
import { validateConfig } from '../../../node/apps/app-config.ts'
import { listenAddress } from '../../../node/server/http/http-options.ts'
import { loadConfiguration } from '../../../node/service/configuration.ts'
import { diagnose } from '../../../node/service/doctor/cluster-checks.ts'
import { app as shop } from '../../support/shop-app.ts'

const folder = mkdtempSync(join(tmpdir(), 'troupe-config-'))
afterAll(() => rmSync(folder, { recursive: true }))

async function load(content: string | Buffer, env = {}, flags = {}) {
  const file = join(folder, 'troupe.yaml')
  writeFileSync(file, content)
  const { settings, config, configSources } = await loadConfiguration({ config: file, ...flags }, env)
  return { ...settings, shop: await validateConfig(shop, config['shop'] ?? {}, configSources) }
}

const yaml = 'apps: [ledger, ./shop.ts]\nthreads: 2\nthread-stall: 5s\nconfig:\n  shop:\n    currency: €\n'
const json = {
  apps: ['ledger', './shop.ts'],
  threads: 2,
  threadStall: 5000,
  config: { shop: { currency: '€' } },
}

test.each([
  yaml,
  `\uFEFF${yaml.replaceAll('\n', '\r\n')}`,
  yaml.replaceAll('\n', '\r').trim(),
  Buffer.from(`\uFEFF${yaml}`, 'utf16le'),
  JSON.stringify(json, undefined, '\t'),
])('reads a file as people save it, with paths relative to it: %#', async (content) => {
  expect(await load(content)).toMatchObject({
    app: ['ledger', join(folder, 'shop.ts')],
    threads: '2',
    threadStall: 5000,
    shop: { currency: '€' },
  })
})

test('flags override variables, which override the file', async () => {
  const env = { TROUPE_THREADS: '3', TROUPE_NAME: 'a', TROUPE_BEHIND_PROXY: '1', TROUPE_SHOP__ITEMS_MAX: '7' }
  expect(await load(yaml, env, { name: 'b' })).toMatchObject({
    threads: '3',
    name: 'b',
    behindProxy: true,
    shop: { currency: '€', itemsMax: 7 },
  })
  expect(
    (await load(yaml, env, { set: ['shop.itemsMax=8', 'shop.currency=12345678901234567890'] })).shop,
  ).toEqual({
    itemsMax: 8,
    currency: '12345678901234567890',
  })
})

test.each([
  ['thread: 2', {}, {}, /"thread" from .*troupe.yaml.*did you mean "threads"/],
  ['behindProxy: maybe', {}, {}, /"behindProxy" from .*troupe.yaml/],
  ['', { TROUPE_MIRRORS: '9' }, {}, /"mirrors" from TROUPE_MIRRORS/],
  ['', {}, { threads: 'many' }, /"threads" from --threads: Expected auto/],
  [yaml, { TROUPE_SHOP__ITEMS_MAX: '0' }, {}, /"shop.itemsMax" from TROUPE_SHOP__ITEMS_MAX.*1 to 99/],
  ['config: {shop: {colour: red}}', {}, { set: ['shop.itemsMax=2'] }, /"shop.colour" from .*troupe.yaml/],
  ['', {}, { set: ['shop'] }, /APP.KEY=VALUE/],
  ['a: 1\n b: 2', {}, {}, /troupe.yaml.*line \d/],
  ['- a', {}, {}, /top level/],
])('an error names the key and its source: %#', async (content, env, flags, message) => {
  await expect(load(content, env, flags)).rejects.toThrow(message)
})

test.each(['1.10', '0123', '3275311328.17418201121', '1234567890123456789', '1e3', '0x1F', '-0'])(
  'a text setting keeps %s from a file, a variable and a flag',
  async (text) => {
    const all = [
      await load(`config: {shop: {currency: ${text}}}`),
      await load('', { TROUPE_SHOP__CURRENCY: text }),
      await load('', {}, { set: [`shop.currency=${text}`] }),
    ]
    for (const loaded of all) expect(loaded.shop).toMatchObject({ currency: text })
  },
)

test('a number stays a number however it is written, in a table and for a schema', async () => {
  const written =
    'name: 007\nmirrors: 2.0\nconfig: {shop: {itemsMax: 7.0}, a: &a {b: [0.50, 1234567890123456789]}, c: {<<: *a}}'
  expect(await load(written)).toMatchObject({ name: '007', mirrors: 2, shop: { itemsMax: 7 } })
  const { config } = await loadConfiguration({ config: join(folder, 'troupe.yaml'), set: ['c.d=1.50'] }, {})
  const schema = {
    '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
  } as const
  expect(await validateConfig(defineApp({ name: 'c', config: schema }), config['c'], {})).toEqual({
    b: [0.5, '1234567890123456789'],
    d: 1.5,
  })
})

test('a routable address needs TLS or a proxy', () => {
  expect(listenAddress({})).toEqual({ host: '127.0.0.1', port: 7400 })
  expect(listenAddress({ listen: '[::1]:80' })).toEqual({ host: '::1', port: 80 })
  for (const listen of ['0.0.0.0:80', '[::]:80', '127.0.0.1.example:80']) {
    expect(() => listenAddress({ listen })).toThrow(/unencrypted/)
    expect(listenAddress({ listen, behindProxy: true }).port).toBe(80)
    expect(listenAddress({ listen, tlsCert: 'a', tlsKey: 'b' }).port).toBe(80)
  }
})

const healthy = {
  atMs: 0,
  actors: 1,
  isFrozen: false,
  silentThreads: [],
  threadsReplaced: 0,
  memoryShare: 0.2,
  deadLetters: 0,
  replicas: [],
}

test.each([
  [healthy, {}, []],
  [null, {}, ['problem node']],
  [{ ...healthy, stuckItems: 1 }, {}, ['warning stuck work']],
  [{ ...healthy, unreadable: 8 }, {}, ['problem release']],
  [
    { ...healthy, isFrozen: true },
    { unplacedRoots: 2 },
    ['problem node', 'warning quorum', 'problem placement'],
  ],
  [{ ...healthy, silentThreads: [1], memoryShare: 0.95 }, {}, ['problem threads', 'warning memory']],
  [
    { ...healthy, atMs: 60_000, replicas: [{ node: 'b', lateMs: 9_000 }] },
    {},
    ['problem replicas', 'warning clock'],
  ],
  [
    healthy,
    {
      mostRestarted: [{ path: 'a', restarts: 5, lastFault: null }],
      mostWaiting: [{ path: 'b', waiting: 5_000 }],
    },
    ['warning restarts', 'warning mailbox'],
  ],
])('the doctor names what is wrong: %#', (statistics, sample, expected) => {
  const nodes = [{ name: 'a', status: 'up', rttMs: 1, statistics }]
  const findings = diagnose({ atMs: 0, nodes, mostRestarted: [], mostWaiting: [], ...sample })
  expect(
    findings.filter(({ level }) => level !== 'ok').map(({ level, check }) => `${level} ${check}`),
  ).toEqual(expected)
})

test.each([
  [['a', 'b', 'c'], {}, false],
  [['a', 'b', 'c'], { untrusted: ['c'] }, true],
  [['a', 'b'], { usesStore: true }, false],
  [['a', 'b'], { usesStore: true, untrusted: ['b'] }, true],
])('the doctor counts the nodes that can take over: %j %j', (names, sample, isWarned) => {
  const nodes = names.map((name) => ({ name, status: 'up', rttMs: 1, statistics: healthy }))
  const findings = diagnose({
    atMs: 0,
    nodes,
    mostRestarted: [],
    mostWaiting: [],
    unplacedRoots: 0,
    ...sample,
  })
  expect(findings.some(({ check }) => check === 'quorum')).toBe(isWarned)
})
