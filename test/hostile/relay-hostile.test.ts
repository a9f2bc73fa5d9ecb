// Tests that checks, policies and dead letters also apply to messages that a main thread relays without decoding.
import { afterEach, expect, test, vi } from 'vitest'
import { BodyWriter } from '../../transports/codec/body-writer.ts'
import { HostileLink } from './hostile-link.ts'
import { PackedPayload } from '../../transports/codec/packed-payload.ts'
import { TestCluster } from '../../scenarios/testing/test-cluster.ts'
import { callName } from '../../runtime/protocol/call-message.ts'
import { keeper } from './worker-actors.ts'
import { rawBody } from '../transports/codec/round-trip.ts'
import { shortText, tokens } from '../../transports/codec/tokens.ts'
import { tags } from '../../transports/codec/tagged.ts'
import * as record from '../../transports/link/record.ts'
import type { ClusterNode } from '../../scenarios/testing/test-cluster.ts'
import type { NodeKind } from '../../runtime/contracts/transport.ts'
import type { SentRecord } from './hostile-link.ts'

const load = [new URL('worker-actors.ts', import.meta.url).pathname]

afterEach(() => vi.restoreAllMocks())

/** `inner` lives in a's worker and `far` in b's. */
async function stage(kindOfM: NodeKind = 'trusted') {
  const cluster = new TestCluster()
  const [a, b] = (await cluster.startAll(['a', 'b'], { load, threads: 1 })) as [ClusterNode, ClusterNode]
  const [m] = (await cluster.startAll(['m'], { kind: kindOfM })) as [ClusterNode]
  await cluster.until(() =>
    [a, b, m].every((one) => one.cluster.mayAct && one.cluster.facts.memberCount === 3),
  )
  const inner = await cluster.through(a.node.spawn(keeper, { name: 'inner', place: { thread: 1 } }))
  const far = await cluster.through(b.node.spawn(keeper, { name: 'far', place: { thread: 1 } }))
  await cluster.until(() => a.cluster.knows('far') && b.cluster.knows('inner'))
  const kept = (): Promise<unknown[]> => cluster.through(inner.ask('take'))
  /** Makes m hostile. After this, a's main thread does not decode the payloads of records for `inner`. */
  const attack = async (): Promise<HostileLink> => {
    await kept()
    const link = new HostileLink(a, m.cluster.member)
    link.say('messages', put(0))
    await kept()
    return link
  }
  const dead = (): unknown[] =>
    a.node.runtime.host.deadLetters.list().map(({ reason, envelope }) => [reason, envelope.payload])
  return {
    cluster,
    a,
    inner,
    far,
    kept,
    attack,
    dead,
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

function put(payload: unknown, more?: Partial<SentRecord>): SentRecord {
  return { kind: record.tell, to: 'inner', name: 'put', payload, ...more }
}

test('both main threads copy tells, asks and replies between workers', async () => {
  await using on = await stage()
  const values = [1, 'ж', { a: [{ b: null }] }, new Map([[1, new Date(2)]]), Uint8Array.of(3), undefined]
  const send = (): Promise<unknown> => on.cluster.through(on.far.ask('send', { to: on.inner, values }))
  await send()
  await on.kept()
  const encode = vi.spyOn(BodyWriter.prototype, 'encode')
  expect(await send()).toEqual(values)
  const copies = encode.mock.calls.flatMap(([list]) => list).filter((one) => one instanceof PackedPayload)
  expect(copies).toHaveLength(2 * 3 * values.length)
  expect(await on.kept()).toEqual([...values, ...values])
})

test('a forged sender or a forged return becomes a dead letter with its payload', async () => {
  await using on = await stage()
  const link = await on.attack()
  link.say(
    'messages',
    put({ n: 1 }),
    put({ n: 2 }, { from: 'far' }),
    put({ n: 3 }, { flags: record.returnedFlag }),
    put({ n: 4 }),
  )
  expect(await on.kept()).toEqual([{ n: 1 }, { n: 4 }])
  expect(on.dead()).toEqual([
    ['sender-elsewhere', { n: 2 }],
    ['sender-elsewhere', { n: 3 }],
  ])
})

test('an expired ask becomes a dead letter with its payload', async () => {
  await using on = await stage()
  const link = await on.attack()
  link.say('messages', put({ n: 1 }), put({ n: 2 }, { kind: record.ask, id: 1, timeoutMs: -1_000 }))
  expect([await on.kept(), on.dead()]).toEqual([[{ n: 1 }], [['message-unwanted', { n: 2 }]]])
})

test.each(['trusted', 'local'] as const)(
  'a message policy sees inside the wrappers of a %s node',
  async (kind) => {
    await using on = await stage(kind)
    const link = await on.attack()
    on.a.cluster.messageFilters.set('test', ({ message }) => message === 'put')
    const wrapped = (name: string, n: number): SentRecord => put({ name, payload: { n } }, { name: callName })
    link.say(
      'messages',
      wrapped('put', 1),
      wrapped('take', 2),
      wrapped('put', 3),
      put({ n: 4 }, { name: 'take' }),
      put({ n: 5 }),
    )
    expect(await on.kept()).toEqual([{ n: 1 }, { n: 3 }, { n: 5 }])
    const marked = (n: number): unknown => ({
      name: 'take',
      payload: { n },
      ...(kind === 'local' && { isExternal: true, isUntrusted: true }),
    })
    expect(on.dead()).toEqual([
      ['message-denied', marked(2)],
      ['message-denied', kind === 'local' ? marked(4) : { n: 4 }],
    ])
  },
)

test('messages that a lost worker was not sent keep their payloads', async () => {
  await using on = await stage()
  const link = await on.attack()
  link.say('messages', put({ n: 1 }), put({ n: 2 }))
  on.a.node.coordinator!.rootHost.endpoint.router.links.get(1)!.wire.cut()
  await on.cluster.advance(5_000)
  expect([await on.kept(), on.dead()]).toEqual([[{ n: 1 }, { n: 2 }], []])
})

test('a malformed payload ends the link of its sender, and never reaches the worker', async () => {
  await using on = await stage()
  const { list, longList, newShape, shape, tagged, bytes, float } = tokens
  const words = Int32Array.of(record.tell, 1, 2, 0, 0, 0)
  const payloads: [values: number[], text?: string][] = [
    [[0xff]],
    [[float, 0]],
    [[list, 2, 1]],
    [[longList, 0xff, 0xff, 0xff, 0xff]],
    [[...Array.from({ length: 5_000 }, () => [list, 1]).flat(), 0]],
    [[shape, 0xff, 0xff]],
    [[newShape, 1, shortText + 9, 1], '__proto__'],
    [[shortText + 2], 'x'],
    [[1], 'more'],
    [[bytes, 1, 0, 0, 0, 0]],
    [[tagged, 17, bytes, 0xff, 0xff, 0xff, 0xff]],
    [[tagged, tags.ref, shortText + 2], '//'],
    [[tagged, tags.date, tokens.null]],
  ]
  for (const [values, text] of payloads) {
    const link = await on.attack()
    link.bring('messages', { words, count: 1, body: rawBody([7]), attachments: [] })
    link.bring('messages', { words, count: 1, body: rawBody(values, text), attachments: [] })
    expect([link.isCut, await on.kept()]).toEqual([true, [7]])
  }
  expect(on.cluster.thrown).toEqual([])
})
