import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'
import {
  errorGroupsMax,
  keptLogBytesMax,
  keptLogMsMax,
  logErasuresMax,
  LogStore,
  pathsOf,
} from '../../../node/inspector/logs/log-store.ts'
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
