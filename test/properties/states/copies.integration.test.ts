// A copy of the states is right, or says that it is not: exports, the index, and what a later release makes of them.
import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { defineApp, defineEntity, startNode } from 'troupe'
import { checkRelease } from '../../../node/apps/release-check/check-release.ts'
import { exportStates } from '../../../node/commands/built-in/entities/export-states.ts'
import { importStates } from '../../../node/commands/built-in/entities/import-states.ts'
import { bodyOfJson } from '../../../node/journal/import-export/commit-json.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { temporaryFolder } from '../../actors/ledger/support.ts'
import { changes, changesOf, described, holder, kinds, stateOf } from './odd-changes.ts'

const signal = new AbortController().signal
const start = (entities, data = temporaryFolder(), warnings: unknown[] = []): Promise<any> =>
  startNode({
    data,
    threads: 0,
    log: { level: 'warn', sink: (record) => void warnings.push(record) },
    apps: [defineApp({ name: 'sample', entities })],
  })
const exported = (node, type): Promise<any[]> =>
  Array.fromAsync(exportStates.run({ type } as any, { node, signal } as any) as any)

async function imported(node, type, lines, options = {}): Promise<any> {
  const file = join(temporaryFolder(), 'lines.jsonl')
  writeFileSync(file, lines.map((line) => JSON.stringify(line)).join('\n'))
  const input = { type, file, dryRun: false, replace: false, timers: false, noTimers: false, ...options }
  return await importStates.run(input, { node, signal } as any)
}

test('each state that can be stored is exported and imported exactly', async () => {
  await using source = await start([holder])
  await using target = await start([holder])
  const cases = kinds.flatMap((kind) =>
    changesOf(kind).flatMap((name) => (changes[name].place ? [] : { kind, name })),
  )
  const ask = (node, at, ...message) => node.entity(holder, `k${at}`).ask(...message)
  await Promise.all(
    cases.flatMap(({ kind, name }, at) => [ask(source, at, 'open', kind), ask(source, at, 'change', name)]),
  )
  const lines = await exported(source, 'holder')
  await imported(target, 'holder', lines)
  for (const node of [source, target])
    expect(await imported(node, 'holder', lines)).toMatchObject({ equal: cases.length })
  for (const [at, { kind, name }] of cases.entries()) {
    const model = { ...stateOf(kind), count: 1 }
    changes[name].make(model)
    expect(await ask(target, at, 'get'), name).toStrictEqual(described(model))
  }
})

test('a place that was edited in an export keeps its own value', async () => {
  await using node = await start([holder])
  await node.entity(holder, 'a').ask('open', 'small plain')
  await node.entity(holder, 'a').ask('change', 'one object twice')
  const [line] = await exported(node, 'holder')
  await imported(node, 'holder', [{ ...line, key: 'b', state: { ...line.state, loose: { one: 2 } } }])
  expect(await node.entity(holder, 'b').ask('get')).toMatchObject({
    state: { record: { one: 1 }, loose: { one: 2 } },
  })
  await expect(imported(node, 'holder', [{ ...line, same: [1] }])).rejects.toThrow('"same" is not')
})

const seat: any = defineEntity('seat', {
  state: () => ({ holder: '', plan: { since: new Date(0) } as any }),
  on: {
    hold(self, name: string) {
      self.state.holder = name
      self.after(3_600_000, 'expire', new Set([name]))
    },
    remind: (self) => self.every(60_000, 'expire', undefined, { key: 'remind' }),
    odd: ({ state }) => void (state.plan.since = 'never'),
    expire() {},
    get: ({ state }) => state.holder,
  },
})

test('timers are exported, and imported only on request and only with their entity', async () => {
  await using source = await start([seat])
  for (const key of ['a', 'b']) await source.entity(seat, key).ask('hold', key)
  await source.entity(seat, 'c').ask('remind')
  const lines = await exported(source, 'seat')
  expect(lines.map(({ timers }) => timers.length)).toEqual([1, 1, 1])
  await using target = await start([seat])
  await expect(imported(target, 'seat', lines)).rejects.toMatchObject({
    hint: expect.stringContaining('--no-timers'),
  })
  await imported(target, 'seat', lines.slice(0, 1), { noTimers: true })
  expect(await imported(target, 'seat', lines, { timers: true })).toMatchObject({ equal: 1, created: 2 })
  expect(await exported(target, 'seat')).toEqual([{ ...lines[0], timers: undefined }, ...lines.slice(1)])
})

test('a nested field must have the kind of its default, unless export has written the line', async () => {
  await using node = await start([seat])
  for (const plan of ['gold', { since: '2026-05-01' }])
    await expect(imported(node, 'seat', [{ key: 'a', state: { holder: '', plan } }])).rejects.toThrow('plan')
  await imported(node, 'seat', [{ key: 'a', state: { holder: '', plan: {} } }])
  await node.entity(seat, 'b').ask('odd')
  const lines = await exported(node, 'seat')
  expect(lines[0].state.plan).toEqual({})
  expect(await imported(node, 'seat', lines)).toMatchObject({ equal: 2 })
})

test.each(['none', 'get', 'remind', 'odd'])(
  'an erased entity is not restored after the late message %s',
  async (late) => {
    const data = temporaryFolder()
    const first = await start([seat], data)
    await first.entity(seat, 'a').ask('hold', 'ada')
    const old = await exported(first, 'seat')
    await first.admin.erase('seat/a')
    if (late !== 'none') await first.entity(seat, 'a').ask(late)
    await first.stop()
    await using node = await start([seat], data)
    const options = { replace: true, noTimers: true }
    expect(await imported(node, 'seat', old, options)).toMatchObject({ deleted: 1 })
    await node.entity(seat, 'a').ask('odd')
    const recent = await exported(node, 'seat')
    await node.entity(seat, 'a').ask('hold', 'bob')
    expect(await imported(node, 'seat', old, options)).toMatchObject({ deleted: 1 })
    expect(await imported(node, 'seat', recent, options)).toMatchObject({ replaced: 1 })
  },
)

test.each([[[6, 5]], [[5, 4]]])(
  'a journal import keeps each value beside two equal refs, with the shared objects %j',
  async (pair) => {
    await using node = await start([])
    const { host } = node.runtime
    const ref = { $ref: 'member/ada' }
    const cities = { billing: { city: 'Bern' }, shipping: { city: 'Bern' }, gift: { city: 'Oslo' } }
    const data = { watchers: { $set: [ref, ref] }, note: { text: 'fragile' }, ...cities }
    const { codec } = host.durability
    const body = bodyOfJson(
      { codec, refAt: (path) => refAt(host, path) },
      { state: { version: 1, data, shared: [pair] } },
      '',
    )
    const state = codec.decode(body).state.data
    expect(state).toMatchObject(cities)
    expect(state.billing === state.shipping).toBe(pair[0] === 6)
  },
)

const order = (index): any =>
  defineEntity('order', {
    state: () => ({ total: 0, code: '' }),
    index,
    indexVersion: 1,
    on: { place: (self, total: number) => void (self.state = { total, code: `CODE-${total}-OF-AN-ORDER` }) },
  })

async function withOrders(definition): Promise<string> {
  const data = temporaryFolder()
  await using node = await start([definition], data)
  for (const total of [400, 500]) await node.entity(definition, `o${total}`).ask('place', total)
  await node.query(definition, {})
  return data
}

test('a damaged row of the index is rebuilt before it is returned', async () => {
  const definition = order((state) => state)
  const file = join(await withOrders(definition), 'journal/queries.sqlite')
  const bytes = readFileSync(file)
  let flipped = 0
  for (let at = bytes.indexOf('CODE-500'); at >= 0; at = bytes.indexOf('CODE-500', at + 1))
    if (bytes.subarray(at - 6, at).includes('code')) flipped += Math.sign((bytes[at + 5] ^= 1))
  expect(flipped).toBeGreaterThan(0)
  writeFileSync(file, bytes)
  await using node = await start([definition], join(file, '../..'))
  expect((await node.query(definition, { where: { total: 500 } })).rows[0].fields.code).toBe(
    'CODE-500-OF-AN-ORDER',
  )
})

test.each([{}, { added: 1 }])(
  'an index that changes under the same indexVersion is rebuilt, with the new fields %j',
  async (more) => {
    const data = await withOrders(order(({ total }) => ({ isLarge: total > 1_000 })))
    const changed = order(({ total }) => ({ isLarge: total > 100, ...more }))
    await using node = await start([changed], data)
    expect((await node.query(changed, { where: { isLarge: true } })).rows).toHaveLength(2)
  },
)

test('an index that reads the clock is not rebuilt', async () => {
  const definition = order(({ total }) => ({ total, seenAt: new Date() }))
  const warnings = []
  await using node = await start([definition], await withOrders(definition), warnings)
  expect((await node.query(definition, {})).rows).toHaveLength(2)
  expect(warnings).toEqual([])
})

const customer = (more): any =>
  defineEntity('customer', {
    state: (key) => ({ visits: 0, ...more(key) }),
    on: { visit: ({ state }) => state.visits++, pay: ({ state }: any) => void (state.paidAt ??= 1) },
  })

const besideChance = {
  'the state': (plan) => ({ plan, id: randomUUID() }),
  'an object': (plan) => ({ account: { plan, id: randomUUID() } }),
  'a deeper object': (plan) => ({ account: { at: new Date(), terms: { plan, id: randomUUID() } } }),
  'a list': (plan) => ({ account: [randomUUID(), plan] }),
  'a Map': (plan) => ({
    account: new Map([
      ['plan', plan],
      [randomUUID(), ''],
    ]),
  }),
  'a Set': (plan) => ({ account: new Set([randomUUID(), plan]) }),
}

test.each([
  ...Object.entries(besideChance).flatMap(([where, make]): any => [
    [`a changed constant beside chance in ${where}`, () => make('lifetime'), () => make('trial'), 'migrate'],
    [`the same constant beside chance in ${where}`, () => make('trial'), () => make('trial'), undefined],
  ]),
  ['a changed constant', () => ({ plan: 'lifetime' }), () => ({ plan: 'trial' }), 'migrate'],
  ['the same constant', () => ({ plan: 'trial' }), () => ({ plan: 'trial' }), undefined],
  ['a time', () => ({ at: new Date() }), () => ({ at: new Date() }), undefined],
  ['a key', (key) => ({ name: key }), (key) => ({ name: key.toUpperCase() }), undefined],
  ['a new field beside an optional one', () => ({}), () => ({ note: '' }), undefined],
])('the check of a release with %s as a default', async (_, second, third, failure) => {
  const [data, first] = [temporaryFolder(), customer(() => ({}))]
  const node = await start([first], data)
  for (const message of ['visit', 'pay']) await node.entity(first, 'ada').ask(message)
  await node.stop()
  await using running = await start([customer(second)], data)
  await using next = await start([customer(third)])
  const { clock, durability } = running.runtime.host
  const failures = (await checkRelease(next.definitions, [durability], { clock })).filter(
    ({ level }) => level === 'failure',
  )
  expect(failures.map(({ text }) => text)).toEqual(
    failure === undefined ? [] : [expect.stringContaining(failure)],
  )
})
