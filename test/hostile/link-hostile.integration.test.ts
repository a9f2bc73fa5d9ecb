// Tests that a malicious member's records are rejected or its link is cut, without affecting other nodes.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { HostileLink, frameOf, frameOfBytes } from './hostile-link.ts'
import { TestCluster } from '../../scenarios/testing/test-cluster.ts'
import * as record from '../../transports/link/record.ts'
import { shortText, tokens } from '../../transports/codec/tokens.ts'
import { tags } from '../../transports/codec/tagged.ts'
import type { ClusterNode } from '../../scenarios/testing/test-cluster.ts'

const counter = defineActor('counter', {
  state: (start: number) => ({ count: start }),
  on: {
    /** For an object payload, adds its key count. */
    add(self, by: number | object) {
      self.state.count += typeof by === 'number' ? by : by instanceof Map ? by.size : Object.keys(by).length
    },
    count(self) {
      return self.state.count
    },
    later() {
      return new Promise<number>(() => undefined)
    },
  },
})

interface Stage extends AsyncDisposable {
  readonly cluster: TestCluster
  readonly a: ClusterNode
  readonly b: ClusterNode
  readonly m: ClusterNode
  readonly link: HostileLink
}

/** Three nodes, of which m turns hostile towards a; `clicks` lives in a and `far` in b. */
async function stage(): Promise<Stage> {
  const cluster = new TestCluster()
  const [a, b, m] = (await cluster.startAll(['a', 'b', 'm'])) as [ClusterNode, ClusterNode, ClusterNode]
  await cluster.until(() =>
    [a, b, m].every((one) => one.cluster.mayAct && one.cluster.facts.memberCount === 3),
  )
  await cluster.through(a.node.spawn(counter, 'clicks', 5))
  await cluster.through(b.node.spawn(counter, 'far', 7))
  await cluster.until(() => a.cluster.knows('far'))
  const link = new HostileLink(a, m.cluster.member)
  return { cluster, a, b, m, link, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() }
}

async function clicks({ cluster, a }: Stage): Promise<unknown> {
  return await cluster.through(a.node.find('clicks')!.ask('count'))
}

test('it may send to any actor in its own name', async () => {
  await using on = await stage()
  on.link.say('messages', { kind: record.tell, to: 'clicks', name: 'add', payload: 2 })
  expect(await clicks(on)).toBe(7)
})

test.each([
  ['a root of another node', 'far'],
  ['a root of this node', 'clicks'],
  ['a child of it', 'far/child'],
  ['a root without a name of another node', 'b/counter$7'],
])('rejects and counts a message sent on behalf of %s', async (_what, from) => {
  await using on = await stage()
  for (const kind of [record.tell, record.ask, record.offer])
    on.link.say('messages', { kind, to: 'clicks', name: 'add', payload: 2, id: 1, timeoutMs: 1_000, from })
  expect(await clicks(on)).toBe(5)
  expect(on.a.cluster.peerRpc.refused.get('sender-forged')).toBe(3)
  expect(on.a.node.audit().deadLetters).toEqual({ 'sender-elsewhere': 3 })
})

test('accepts a sender with no known home', async () => {
  await using on = await stage()
  on.link.say('messages', { kind: record.tell, to: 'clicks', name: 'add', payload: 2, from: 'm/x$1' })
  on.link.say('messages', { kind: record.tell, to: 'clicks', name: 'add', payload: 2, from: 'nobody' })
  expect(await clicks(on)).toBe(9)
})

test('ignores a reply to a request sent to another node, for any id', async () => {
  await using on = await stage()
  const answer = on.a.node.find('far')!.ask('count')
  await on.cluster.clock.settle()
  for (let id = 1; id < 1_000; id++) on.link.say('signals', { kind: record.reply, id, payload: 666 })
  for (let id = 1; id < 1_000; id++) on.link.say('signals', { kind: record.refusal, id, payload: 'no' })
  expect(await on.cluster.through(answer)).toBe(7)
})

test('a forged return cannot complete or take over a request that was sent to another node', async () => {
  await using on = await stage()
  const own = on.a.node.find('far')!.ask('count')
  await on.cluster.clock.settle()
  for (let id = 1; id < 200; id++)
    for (const to of ['far', 'clicks'])
      on.link.say('messages', {
        kind: record.ask,
        flags: record.returnedFlag,
        to,
        name: 'add',
        payload: 1,
        id,
      })
  expect(await on.cluster.through(own)).toBe(7)
  expect(await clicks(on)).toBe(5)
  expect(on.a.node.audit().deadLetters).toEqual({ 'sender-elsewhere': 2 * 199 })
})

test('ignores thread ids from another node', async () => {
  await using on = await stage()
  for (const thread of [0, 1, 7, NaN, Infinity, 2 ** 53, -(2 ** 40)])
    on.link.say('messages', {
      kind: record.ask,
      to: 'clicks',
      name: 'count',
      id: 9,
      beside: { chain: [0, 1, thread, 2] },
    })
  expect(await clicks(on)).toBe(5)
})

test('returns messages for a root on another node instead of passing them on, until the fence', async () => {
  await using on = await stage()
  on.link.say('messages', { kind: record.tell, to: 'far', name: 'add', payload: 1 })
  await on.cluster.advance(100)
  on.b.node.find('far')!.stop()
  await on.cluster.until(() => !on.a.cluster.knows('far'))
  await on.cluster.through(on.a.node.spawn(counter, 'far', 7))
  on.link.say('messages', { kind: record.tell, to: 'far', name: 'add', payload: 10 })
  on.link.say('messages', { kind: record.fence, to: 'far' })
  on.link.say('messages', { kind: record.tell, to: 'far', name: 'add', payload: 100 })
  expect(await on.cluster.through(on.a.node.find('far')!.ask('count'))).toBe(107)
  expect([on.link.heard(record.tell).length, on.link.heard(record.fenceAck).length]).toEqual([2, 1])
})

test('ignores the acknowledgement of a fence that was sent to another node', async () => {
  await using on = await stage()
  expect(await on.cluster.through(on.a.node.find('far')!.ask('count'))).toBe(7)
  const { router } = on.a.node.coordinator!.rootHost.endpoint
  router.invalidate('far')
  on.link.say('messages', { kind: record.fenceAck, to: 'far' }, { kind: record.fenceAck })
  expect(router.blocked).toEqual(['far'])
  expect(await on.cluster.through(on.a.node.find('far')!.ask('count'))).toBe(7)
})

test.each(['far', 'clicks'])(
  'ignores an exit of "%s" reported by a node that is not its home',
  async (path) => {
    await using on = await stage()
    const exits: string[] = []
    on.a.node.find(path)!.watch(({ cause }) => exits.push(cause))
    await on.cluster.advance(100)
    const input = { watcher: 'clicks', path, exit: { cause: 'killed' }, id: 1 }
    on.link.say('signals', { kind: record.control, payload: ['ended', input] })
    on.link.say('signals', { kind: record.control, payload: ['tell-end', input] })
    on.link.say('signals', { kind: record.control, payload: ['tell-end', { ...input, watcher: 'far' }] })
    await on.cluster.advance(1_000)
    expect(exits).toEqual([])
    expect(on.a.cluster.peerRpc.refused.get('sender-forged')).toBe(2)
  },
)

test.each([
  ['watch', null],
  ['observe', 7],
  ['ended', { path: 'far', exit: { cause: 'eaten' }, id: 1 }],
  ['ended', { path: 'far', exit: { cause: 'failed' }, id: 1 }],
  ['ended', { path: 'far', exit: { cause: 'failed', fault: { code: 7 } }, id: 1 }],
  ['tell-end', { watcher: 'clicks', path: 'x' }],
  ['lost', 1],
  ['', undefined],
])('rejects and counts a malformed "%s" message', async (verb, input) => {
  await using on = await stage()
  on.link.say('signals', { kind: record.control, payload: [verb, input] })
  expect(on.a.cluster.peerRpc.refused.get('call-refused')).toBe(1)
  expect(await clicks(on)).toBe(5)
})

test.each(['leave', 'stop', 'load', 'constructor', '__proto__', 'then', ''])(
  'the unknown call "%s" is refused with a fault',
  async (verb) => {
    await using on = await stage()
    on.link.say('signals', { kind: record.call, id: 5, payload: [verb, null] })
    await on.cluster.clock.settle()
    expect(on.link.heard(record.refusal)).toMatchObject([{ id: 5, payload: { code: 'call-unknown' } }])
  },
)

test('a developer’s node may not operate another', async () => {
  await using cluster = new TestCluster()
  const a = await cluster.start('a')
  const m = await cluster.start('m', { kind: 'local' })
  const link = new HostileLink(a, m.cluster.member)
  link.say('signals', { kind: record.call, id: 5, payload: ['verb', { act: 'run', id: 1, name: 'ls' }] })
  await cluster.clock.settle()
  expect(link.heard(record.refusal)).toMatchObject([{ id: 5, payload: { code: 'call-forbidden' } }])
})

const request = { definition: 'counter', version: 1, name: 'x', args: [], options: {}, onLoss: 'stop' }
test.each([
  ['no record', 7],
  ['no arguments', { ...request, args: undefined }],
  ['a name that is none', { ...request, name: 5 }],
  ['a path out of the tree', { ...request, name: '../x' }],
  ['a name of the runtime', { ...request, name: 'a/counter$1' }],
  ['an empty name', { ...request, name: '' }],
  ['an unknown definition', { ...request, definition: '__proto__' }],
  ['a version that is none', { ...request, version: NaN }],
  ['options that are none', { ...request, options: null }],
  ['a strange end', { ...request, onLoss: 'never' }],
])('a spawn with %s is refused with a fault', async (_what, input) => {
  await using on = await stage()
  on.link.say('signals', { kind: record.call, id: 5, payload: ['spawn', input] })
  await on.cluster.advance(100)
  expect(on.link.heard(record.refusal)).toHaveLength(1)
  expect(on.cluster.thrown).toEqual([])
  expect(on.a.node.find('x')).toBeUndefined()
})

test('rejects a malformed request', async () => {
  await using on = await stage()
  on.link.say('signals', { kind: record.call, id: 5, payload: ['spawn', 7] })
  on.link.say('signals', { kind: record.call, id: 6, payload: ['verb', { act: 'dance', id: 1 }] })
  await on.cluster.advance(100)
  const codes = on.link.heard(record.refusal).map(({ payload }) => (payload as { code: string }).code)
  expect(codes).toEqual(['call-invalid', 'call-invalid'])
})

test('cuts the link when too much is queued behind missing large messages', async () => {
  await using on = await stage()
  const marks = Array.from({ length: 1_000 }, (_, id) => ({ kind: record.parcel, to: 'clicks', id: id + 1 }))
  for (let count = 0; count < 101 && !on.link.isCut; count++) {
    const base = count * 1_000
    on.link.say('messages', ...marks.map((mark) => ({ ...mark, id: mark.id + base })))
  }
  expect(on.link.isCut).toBe(true)
})

test('limits the bytes of large messages without a placeholder', async () => {
  await using on = await stage()
  const body = 'x'.repeat(4_000_000)
  const parcel = (id: number): Parameters<typeof frameOf>[0] => [
    { kind: record.tell, to: 'clicks', name: 'add', payload: body, beside: { parcel: id } },
  ]
  let sent = 0
  while (!on.link.isCut && sent < 200) on.link.bring('bulk', frameOf(parcel(++sent)))
  expect(sent).toBeLessThan(80)
})

test('a duplicate large message id does not affect other traffic', async () => {
  await using on = await stage()
  const tell = { kind: record.tell, to: 'clicks', name: 'add', payload: 1, beside: { parcel: 1 } }
  on.link.say(
    'messages',
    { kind: record.parcel, to: 'clicks', id: 1 },
    { kind: record.parcel, to: 'x', id: 1 },
  )
  on.link.say('bulk', tell)
  on.link.say('bulk', tell)
  on.link.say('messages', { kind: record.tell, to: 'clicks', name: 'add', payload: 1 })
  expect(await clicks(on)).toBe(7)
  expect(on.link.isCut).toBe(false)
})

test('cuts the link when the dictionary exceeds its limit', async () => {
  await using on = await stage()
  const to = 'y'.repeat(1_000_000)
  const said = Array.from({ length: 40 }, (_, index) => ({
    kind: record.tell,
    to: `${to}${index}`,
    name: 'add',
  }))
  on.link.bring('messages', frameOf(said))
  expect(on.link.isCut).toBe(true)
})

const { list, longList, longText, newShape, shape, loose, tagged, bytes } = tokens
const nested = (depth: number): number[] => [...Array.from({ length: depth }, () => [list, 1]).flat(), 0]
const keyed = (key: string): number[] => [newShape, 1, shortText + key.length, 1]
const endless = [0xff, 0xff, 0xff, 0xff]
test.each<[what: string, payload: readonly number[], text?: string]>([
  ['nested 5,000 deep', nested(5_000)],
  ['nested 200,000 deep', nested(200_000)],
  ['with the key __proto__', keyed('__proto__'), '__proto__'],
  ['with the key constructor', keyed('constructor'), 'constructor'],
  ['with the key prototype, without a shape', [loose, 1, 0, 0, 0, shortText + 9, 1], 'prototype'],
  ['with an unused token', [0xff]],
  ['with a list that is not there', [longList, ...endless]],
  ['with a record that is not there', [loose, ...endless]],
  ['with a text that is not there', [longText, ...endless]],
  ['of an unknown shape', [shape, 0xff, 0xff]],
  ['with bytes without a kind', [bytes, 1, 0, 0, 0, 0]],
  ['with bytes longer than the body', [tagged, 17, bytes, ...endless]],
  ['with bytes behind its end', [1, 2]],
  ['with text behind its end', [1], 'more'],
  ['that is cut short', [list, 2, 1]],
])('a payload %s ends the link, and nothing else', async (_what, payload, text) => {
  await using on = await stage()
  on.link.bring('messages', frameOfBytes(Buffer.from(payload), text))
  expect(on.link.isCut).toBe(true)
  expect(await clicks(on)).toBe(5)
  expect(on.cluster.thrown).toEqual([])
})

const million = 1_000_000
const inFour = (count: number): Uint8Array => new Uint8Array(Uint32Array.of(count).buffer)
const again = (...pair: readonly number[]): Uint8Array =>
  new Uint8Array(2 * million).map((_, at) => pair[at % 2]!)
test.each<[what: string, payload: readonly Uint8Array[], text: string]>([
  ['map', [Uint8Array.of(tagged, tags.map, longList), inFour(2 * million), again(7, 1)], ''],
  ['record', [Uint8Array.of(loose), inFour(million), again(shortText + 1, 1)], 'k'.repeat(million)],
])('a %s with a million times the same key has one key', async (_what, payload, text) => {
  await using on = await stage()
  on.link.bring('messages', frameOfBytes(Buffer.concat(payload), text))
  expect([on.link.isCut, await clicks(on)]).toEqual([false, 6])
  expect(on.cluster.thrown).toEqual([])
})

test('every tag but those of the codec ends the link', async () => {
  const passed: number[] = []
  await using on = await stage()
  const { member } = on.m.cluster
  for (let tag = 0; tag < 256; tag++) {
    const link = new HostileLink(on.a, member)
    link.bring('messages', frameOfBytes(Buffer.from([tagged, tag, list, 0])))
    if (!link.isCut) passed.push(tag)
  }
  expect(passed).toEqual([tags.map, tags.set, tags.minusZero, tags.record])
  expect(on.cluster.thrown).toEqual([])
})

test('delivers unusual but valid values', async () => {
  await using on = await stage()
  const odd = [NaN, -0, 2n ** 70n, new Date(NaN), '\0', '\u202e', { then: 1, toString: 2, hasOwnProperty: 3 }]
  for (const payload of odd) on.link.say('messages', { kind: record.tell, to: 'nobody', name: 'x', payload })
  for (const payload of odd) on.link.say('signals', { kind: record.call, id: 3, payload: ['ping', payload] })
  expect([await clicks(on), on.link.isCut]).toEqual([5, false])
})

test('cuts the link when headers refer to missing data', async () => {
  await using on = await stage()
  const { member } = on.m.cluster
  const body = frameOfBytes(Buffer.from([1])).body
  for (const [count, words] of [
    [1, [4, 1, 2, 0, 0, 0]],
    [5, Array.from({ length: 30 }, () => 4)],
    [4, Array.from({ length: 24 }, () => -1)],
    [4, Array.from({ length: 24 }, () => 0x7fff_ffff)],
  ] as const) {
    const link = new HostileLink(on.a, member)
    link.bring('messages', { words: Int32Array.from(words), count, body, attachments: [] })
    expect(link.isCut).toBe(true)
  }
  expect(await clicks(on)).toBe(5)
})
