// Tests that a link delivers messages or reports the failure to the sender.
import { describe, expect, test } from 'vitest'
import { BodyWriter } from '../../../transports/codec/body-writer.ts'
import { linkMessagesWaitingMax } from '../../../transports/link/link.ts'
import { recordWords } from '../../../runtime/contracts/wire.ts'
import { RuntimeMesh } from '../routing/runtime-mesh.ts'
import * as record from '../../../transports/link/record.ts'

const upTo = (count: number): number[] => [...Array(count).keys()]

test('a tell, an ask, an offer and a stop reach an actor in another runtime, in order', async () => {
  const mesh = new RuntimeMesh(2)
  const log = await mesh.root(1, 'bank/ada')
  const ref = mesh.ref(0, 'bank/ada')
  ref.tell('note', 'told')
  await ref.offer('note', 'offered')
  expect(await ref.ask('count')).toBe(2)
  ref.tell('note', 'last')
  ref.stop()
  ref.tell('note', 'too late')
  await mesh.settle()
  expect(log).toEqual(['told', 'offered', 'last'])
  expect(mesh.dead(1)).toEqual([{ reason: 'actor-stopped', name: 'note' }])
})

test('preserves refs in payloads and the sender', async () => {
  const mesh = new RuntimeMesh(2)
  const log = await mesh.root(1, 'a')
  const mine = await mesh.root(0, 'b')
  mesh.ref(0, 'a').tell('note', { back: mesh.ref(0, 'b') })
  await mesh.settle()
  const [{ back }] = log as [{ back: ReturnType<RuntimeMesh['ref']> }]
  back.tell('note', 'back')
  await mesh.settle()
  expect(mine).toEqual(['back'])
})

test('rejects an unserializable payload at the sender without blocking others', async () => {
  const mesh = new RuntimeMesh(2)
  const log = await mesh.root(1, 'a')
  const ref = mesh.ref(0, 'a')
  const bad = { f: () => 1 }
  const refused = expect.objectContaining({ code: 'payload-unencodable' })
  ref.tell('note', 1)
  expect(() => ref.tell('note', bad)).toThrow(refused)
  await expect(ref.ask('note', bad)).rejects.toEqual(refused)
  await expect(ref.offer('note', bad)).rejects.toEqual(refused)
  ref.tell('note', 2)
  await mesh.settle()
  expect(log).toEqual([1, 2])
})

test('a tell that was changed after it was sent becomes a dead letter, an ask ends with the fault, the rest arrives', async () => {
  const mesh = new RuntimeMesh(2)
  const log = await mesh.root(1, 'a')
  const ref = mesh.ref(0, 'a')
  ref.tell('note', 'road')
  await mesh.settle()
  const changed: unknown[] = []
  ref.tell('note', 'before')
  ref.tell('note', changed)
  const asked = ref.ask('count', changed)
  const offered = ref.offer('note', changed)
  ref.tell('note', 'after')
  changed.push(changed)
  const refused = expect.objectContaining({ code: 'payload-unencodable' })
  await Promise.all([expect(asked).rejects.toEqual(refused), expect(offered).rejects.toEqual(refused)])
  await mesh.settle()
  expect(log).toEqual(['road', 'before', 'after'])
  expect(mesh.dead(0).find(({ name }) => name === 'note')).toEqual({
    reason: 'payload-unencodable',
    name: 'note',
  })
})

test('fails an offer that was mutated while awaiting a route', async () => {
  const mesh = new RuntimeMesh(2)
  await mesh.root(1, 'a')
  mesh.holdAnswers()
  const changed: unknown[] = []
  const offered = mesh.ref(0, 'a').offer('note', changed)
  changed.push(changed)
  mesh.giveAnswers()
  await expect(offered).rejects.toMatchObject({ code: 'payload-unencodable' })
  expect(mesh.endpoint(0).replies.count).toBe(0)
})

test('reports an unserializable reply to the caller', async () => {
  const mesh = new RuntimeMesh(2)
  const { defineActor } = await import('troupe')
  const bad = defineActor('bad', { on: { get: () => ({ f: () => 1 }) } })
  await mesh.spawn(1, 'bad', bad)
  await expect(mesh.ref(0, 'bad').ask('get')).rejects.toMatchObject({ code: 'payload-unencodable' })
})

describe('when the link is full', () => {
  async function full(): Promise<{ yard: RuntimeMesh; log: unknown[]; told: number }> {
    const mesh = new RuntimeMesh(2, { recordsMax: 64 })
    const log = await mesh.root(1, 'a')
    mesh.ref(0, 'a').tell('note', -1)
    await mesh.settle()
    const link = mesh.endpoint(0).router.links.get(1)!
    const ref = mesh.ref(0, 'a')
    let told = 0
    while (!link.isFull) ref.tell('note', told++)
    return { yard: mesh, log, told }
  }

  test('tells become dead letters and asks end at once, as wire-full', async () => {
    const { yard: mesh, log, told } = await full()
    const ref = mesh.ref(0, 'a')
    expect(told).toBeGreaterThanOrEqual(linkMessagesWaitingMax)
    ref.tell('note', 'too much')
    await expect(ref.ask('count')).rejects.toMatchObject({ code: 'wire-full', outcome: 'known' })
    expect(mesh.dead(0).map(({ reason }) => reason)).toEqual(['wire-full', 'wire-full'])
    await mesh.settle()
    expect(log).toEqual([-1, ...upTo(told)])
    ref.tell('note', 'room again')
    await mesh.settle()
    expect(log.at(-1)).toBe('room again')
  })

  test('offers wait for capacity and arrive in order', async () => {
    const { yard: mesh, log, told } = await full()
    const ref = mesh.ref(0, 'a')
    const offers = upTo(3).map((number) => ref.offer('note', `offer ${number}`))
    await Promise.all(offers)
    expect(log).toHaveLength(told + 4)
    expect(log.filter((entry) => typeof entry === 'string')).toEqual(['offer 0', 'offer 1', 'offer 2'])
    expect(mesh.dead(0)).toEqual([])
  })

  test('blocked offers fail when the peer is lost', async () => {
    const { yard: mesh } = await full()
    const offered = mesh.ref(0, 'a').offer('note', 'late')
    mesh.homes.delete('a')
    mesh.wire(1, 0).cut()
    await expect(offered).rejects.toMatchObject({ code: 'actor-unknown' })
    expect(mesh.endpoint(0).replies.count).toBe(0)
  })
})

describe('a frame that is malformed', () => {
  const cases: readonly (readonly [what: string, words: readonly number[], body: unknown])[] = [
    ['has a number that was never introduced', [record.tell, 999], [null]],
    ['has fewer payloads than records', [record.tell, 0], []],
  ]
  test.each(cases)('and %s cuts its wire, and nothing else', async (_, words, payloads) => {
    const mesh = new RuntimeMesh(3)
    const logs = [await mesh.root(1, 'a'), await mesh.root(2, 'b')]
    const asked = mesh.ref(1, 'b').ask('count')
    const { bytes } = new BodyWriter().encode(payloads as unknown[], (payloads as []).length)
    const all = Int32Array.from([...words, 0, 0, 0, 0, 0, 0].slice(0, recordWords))
    mesh.wire(0, 1).write('messages', { words: all, count: 1, body: bytes, attachments: [] })
    await mesh.settle()
    expect(mesh.endpoint(0).router.links.has(1)).toBe(false)
    expect(mesh.endpoint(1).router.links.has(0)).toBe(false)
    mesh.ref(0, 'b').tell('note', 'still')
    mesh.ref(1, 'b').tell('note', 'there')
    expect(await asked).toBe(0)
    await mesh.settle()
    expect(logs).toEqual([[], ['still', 'there']])
  })

  test('and has no header cuts its wire', async () => {
    const mesh = new RuntimeMesh(2)
    mesh.wire(0, 1).write('signals', {
      words: new Int32Array(recordWords),
      count: 1,
      body: Uint8Array.of(0, 0xc1, 7),
      attachments: [],
    })
    await mesh.settle()
    expect(mesh.endpoint(1).router.links.size).toBe(0)
  })
})

describe('when the other side is lost', () => {
  test('asks and offers that were sent there end with thread-lost, of unknown outcome', async () => {
    const mesh = new RuntimeMesh(2, { delayMs: () => 10 })
    await mesh.root(1, 'a')
    const asked = mesh.ref(0, 'a').ask('count')
    const offered = mesh.ref(0, 'a').offer('note', 1)
    const called = mesh.endpoint(0).call(1, 'echo', 1)
    await mesh.settle()
    mesh.wire(1, 0).cut()
    const lost = expect.objectContaining({ code: 'thread-lost', outcome: 'unknown' })
    const ends = [asked, offered, called].map((one) => expect(one).rejects.toEqual(lost))
    await mesh.settle()
    await Promise.all(ends)
    expect(mesh.endpoint(0).replies.count).toBe(0)
    await expect(mesh.endpoint(0).call(1, 'echo', 1)).rejects.toEqual(lost)
  })

  test('counts messages that were sent but not read', async () => {
    const mesh = new RuntimeMesh(2, { delayMs: () => 10 })
    const log = await mesh.root(1, 'a')
    for (const number of upTo(5)) mesh.ref(0, 'a').tell('note', number)
    await mesh.clock.advance(10)
    for (const number of upTo(3)) mesh.ref(0, 'a').tell('note', number)
    await mesh.settle()
    mesh.wire(1, 0).cut()
    await mesh.settle()
    expect(log).toHaveLength(5)
    expect(mesh.endpoint(0).lostRecords).toBe(3)
  })
})

test('an RPC call returns the result or error of its handler', async () => {
  const mesh = new RuntimeMesh(2)
  const { endpoints } = mesh
  expect(await endpoints[0]!.call(1, 'echo', { a: [1] })).toEqual({ a: [1] })
  await expect(endpoints[0]!.call(1, 'dance', null)).rejects.toMatchObject({
    code: 'call-failed',
    message: expect.stringContaining('cannot dance'),
  })
  await expect(endpoints[0]!.call(1, 'echo', () => 1)).rejects.toMatchObject({ code: 'payload-unencodable' })
  expect(endpoints[0]!.replies.count).toBe(0)
})
