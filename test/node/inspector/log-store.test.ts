import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'
import {
  errorGroupsMax,
  keptLogBytesMax,
  keptLogMsMax,
  logErasuresMax,
  LogStore,
} from '../../../node/inspector/logs/log-store.ts'
import { erasedText, pathsOf } from '../../../node/inspector/logs/log-erasure.ts'
import { defineActor, startNode } from '../../../index.ts'
import { LoadMeter } from '../../../runtime/cell/diagnostics/load-meter.ts'

const record = {
  level: 'error',
  time: 1,
  node: 'a',
  path: 'cart/ada',
  event: 'log',
  message: 'x'.repeat(500),
} as const
const release = () => 'cart version 1'

test('keeps its size and its errors through a flood of other entries, until they expire', () => {
  const store = new LogStore()
  for (let line = 1; line <= 300; line++)
    store.add({ ...record, stack: `Error\n at add (/app/cart.ts:${line}:1)` }, release)
  for (let count = 0; count < 5_000; count++) store.add({ ...record, level: 'info' }, release)
  const { entries, groups } = store.toJSON()
  expect(entries.filter(({ level }) => level === 'error')).toHaveLength(300)
  expect(JSON.stringify(entries).length).toBeLessThan(2 * keptLogBytesMax)
  expect(groups).toHaveLength(errorGroupsMax)
  store.expire(keptLogMsMax + 2)
  expect(store.read({})).toEqual({ entries: [], groups: [] })
})

test.each([0, logErasuresMax])(
  'an absent node catches up on an erasure that %i others have followed',
  (others) => {
    const [present, absent] = [new LogStore(), new LogStore()]
    absent.add(record, release)
    absent.add({ ...record, path: 'http', message: 'Cannot ask "cart/ada"' }, release)
    absent.add({ ...record, time: 9_000 }, release)
    present.erase({ path: 'cart/ada', isSubtree: true, atMs: 2 })
    for (let index = 0; index < others; index++)
      present.erase({ path: `cart/${index}`, isSubtree: true, atMs: 3 + index })
    for (const erasure of present.erasures) absent.erase(erasure)
    expect(absent.read({}).entries).toMatchObject([{ time: 9_000 }])
  },
)

const stackAt = (line, message) => `Error: ${message}\n    at add (/app/cart.ts:${line}:1)`
const tenantAt = (path) => /^(?:cart|org)\/([a-z]+)/.exec(path)?.[1]
const tenant = { path: 'org/acme', isSubtree: true, tenant: 'acme', atMs: 2 }
const entity = { path: 'cart/acme%2F1', isSubtree: true, atMs: 2 }

test.each([
  [{ path: 'cart/acme%2F1' }, 'removed', 'removed'],
  [{ path: 'cart/acme%2F1/child' }, 'removed', 'removed'],
  [{ path: 'cart/acme%2F2' }, 'removed', 'kept'],
  [{ path: 'cart/other%2F1', message: 'Cannot ask "cart/acme%2F1": secret' }, 'removed', 'removed'],
  [{ path: 'cart/other%2F1', caller: 'ann' }, 'kept', 'kept'],
  [{ path: 'http' }, 'without text', 'without text'],
  [{ path: 'shop', caller: 'ann' }, 'without text', 'without text'],
  [{ path: 'shop' }, 'without text', 'kept'],
  [{ path: 'person/ann' }, 'without text', 'kept'],
  [{ path: 'b', event: 'node-lost' }, 'kept', 'kept'],
  [{ path: 'http', time: 3 }, 'kept', 'kept'],
])('the entry %j is %s with its tenant, and %s with one entity', (fields, ...outcomes) => {
  const entry = { ...record, message: 'secret', details: ['secret'], stack: stackAt(7, 'secret'), ...fields }
  for (const [index, erasure] of [tenant, entity].entries())
    for (const arrivesLate of [false, true]) {
      const store = new LogStore(undefined, tenantAt)
      if (arrivesLate) store.erase(erasure)
      store.add(entry, release)
      store.erase(erasure)
      const { entries, groups } = store.toJSON()
      const message = { kept: entry.message, 'without text': erasedText }[outcomes[index]]
      const expected = message === undefined ? [] : [{ message, line: 'cart.ts:7' }]
      expect(entries).toMatchObject(expected)
      expect(groups.map(({ last }) => last)).toMatchObject(expected)
      expect(JSON.stringify(store).includes('secret')).toBe(outcomes[index] === 'kept')
    }
})

test("an erasure keeps a request's reference and code, and a group that others share", () => {
  const store = new LogStore(undefined, tenantAt)
  const details = { code: 'sql-failed' }
  store.add({ ...record, path: 'http', message: 'secret (reference zju5)', details }, release)
  for (const path of ['cart/other', 'cart/acme'])
    store.add({ ...record, path, stack: stackAt(7, '') }, release)
  store.erase(tenant)
  expect(store.toJSON()).toMatchObject({
    entries: [{ message: `${erasedText} (reference zju5)`, details }, { path: 'cart/other' }],
    groups: [{ count: 2, last: null }],
  })
})

test('finds a caller with a tenth of the load among 90,000 others, and forgets it after a minute', () => {
  let nowMs = 0
  const meter = new LoadMeter({ now: () => nowMs } as any)
  for (let id = 0; id < 100_000; id++) meter.note(undefined, { caller: id % 10 === 0 ? 'bot' : `u${id}` })
  nowMs = 10_000
  const { callers } = meter.read()
  expect(callers[0]).toEqual(['bot', expect.closeTo(1_000, -2)])
  expect(callers.length).toBeLessThanOrEqual(256)
  nowMs = 60_000
  expect(meter.read().callers).toEqual([])
})

test('erasing the name of a type by mistake removes nothing', () => {
  const store = new LogStore()
  store.add({ ...record, message: 'Cannot index "cart"' }, release)
  expect(store.erase({ path: 'cart', isSubtree: false, atMs: 2 })).toBe(false)
})

test('keeps files of the same name in separate groups, also after a restart', () => {
  const store = new LogStore()
  for (const path of ['cart', 'stock', 'stock'])
    store.add(
      { ...record, path, stack: `Error\n    at add (${pathToFileURL(path).href}/index.ts:2:1)` },
      release,
    )
  const { groups } = new LogStore(store.toJSON()).read({ path: 'stock' })
  expect(groups).toMatchObject([{ folder: 'stock/', line: 'index.ts:2', count: 2 }])
})

test('keeps the line of a caught error with a long message', async () => {
  const store = new LogStore()
  await using node = await startNode({ log: { sink: (entry) => store.add(entry, release) } })
  const error = new Error('x'.repeat(30_000))
  const mailer = defineActor('mailer', { on: { send: (self) => self.log.error('Not sent', { error }) } })
  await (await node.spawn(mailer, 'mailer')).ask('send')
  const here = expect.stringContaining('log-store.test.ts')
  expect(store.read({}).groups).toMatchObject([{ line: here, last: { stack: here } }])
})

test('an entry concerns the actors that its message quotes', () => {
  expect(pathsOf({ ...record, message: 'Cannot handle "pay" in "wallet/bob"' })).toEqual([
    'cart/ada',
    'wallet/bob',
  ])
})
