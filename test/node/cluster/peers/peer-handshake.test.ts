// Tests the peer handshake.
import { describe, expect, test } from 'vitest'
import {
  acceptHandshake,
  peerHelloBytesMax,
  isHelloPrefix,
  initiateHandshake,
  peerHandshakeMsMax,
} from '../../../../node/cluster/peers/peer-handshake.ts'
import { FakeJoinStream } from '../fixtures/fake-join-stream.ts'
import { encodeJoinFrame } from '../../../../node/cluster/trust/join/join-framing.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'

const own = { uid: '0'.repeat(32), name: 'a', cluster: 'one' }
const other = { uid: 'f'.repeat(32), name: 'b', cluster: 'one' }
const helloOf = (hello: object): string => `meet1 ${JSON.stringify({ ...hello, wire: 2 })}\n`

interface Meeting {
  readonly clock: ManualClock
  readonly stream: FakeJoinStream
  readonly end: Promise<unknown>
}

function begin(): Meeting {
  const clock = new ManualClock()
  const stream = new FakeJoinStream()
  const end = initiateHandshake(stream, own, clock).catch((fault: unknown) => fault)
  return { clock, stream, end }
}

test('reassembles a hello byte by byte and cancels the timeout', async () => {
  const { clock, stream, end } = begin()
  stream.come(helloOf(other), 1)
  expect(await end).toEqual(other)
  expect([stream.end, clock.nextAlarmMs]).toEqual(['closed', Infinity])
})

test('refuses a peer with an older wire version, naming both versions', async () => {
  const { stream, end } = begin()
  stream.come(`meet1 ${JSON.stringify(other)}\n`)
  const message = 'Cannot connect to node "b": it speaks wire version 1, and this node needs 2'
  expect(await end).toMatchObject({ code: 'wire-incompatible', message })
})

test('round-trips a hello', async () => {
  const { stream, end } = begin()
  const guest = new FakeJoinStream()
  expect(isHelloPrefix(stream.written)).toBe(true)
  expect(acceptHandshake(guest, stream.written, other)).toEqual(own)
  stream.come(guest.written)
  expect(await end).toEqual(other)
})

test('distinguishes a hello from a join request by the first byte', () => {
  const hello = new TextEncoder().encode(helloOf(own))
  for (let end = 1; end <= hello.byteLength; end++) expect(isHelloPrefix(hello.subarray(0, end))).toBe(true)
  const letter = encodeJoinFrame(hello)
  for (let end = 1; end <= letter.byteLength; end++)
    expect(isHelloPrefix(letter.subarray(0, end))).toBe(false)
})

const bad: Readonly<Record<string, string>> = {
  'a line of something else': 'GET / HTTP/1.1\n',
  'a later version': helloOf(other).replace('meet1', 'meet2'),
  'no JSON': 'meet1 {\n',
  nothing: 'meet1 null\n',
  'a short uid': helloOf({ ...other, uid: 'ff' }),
  'a uid in capitals': helloOf({ ...other, uid: 'F'.repeat(32) }),
  'no name': helloOf({ ...other, name: 1 }),
  'no cluster': helloOf({ uid: other.uid, name: 'b' }),
  'a card that is too long': helloOf({ ...other, name: 'b'.repeat(peerHelloBytesMax) }),
  'a line without an end': `meet1 ${' '.repeat(peerHelloBytesMax)}`,
}

describe.each(Object.entries(bad))('rejects %s as a hello', (_, text) => {
  test('on the dialling side', async () => {
    const { clock, stream, end } = begin()
    stream.come(text, 100)
    expect(await end).toMatchObject({ code: 'peer-refused' })
    expect([stream.end, clock.nextAlarmMs]).toEqual(['aborted', Infinity])
  })

  test('on the accepting side, without revealing its identity', () => {
    const stream = new FakeJoinStream()
    expect(acceptHandshake(stream, new TextEncoder().encode(text), own)).toBe(undefined)
    expect([stream.end, stream.written.byteLength]).toEqual(['aborted', 0])
  })
})

test('both sides reject a foreign cluster after exchanging hellos', async () => {
  const foreign = { ...other, cluster: 'two' }
  const { stream, end } = begin()
  stream.come(helloOf(foreign))
  expect(await end).toMatchObject({ code: 'peer-refused', message: expect.stringContaining('"two"') })
  const guest = new FakeJoinStream()
  expect(acceptHandshake(guest, new TextEncoder().encode(helloOf(foreign)), own)).toBe(undefined)
  expect(new TextDecoder().decode(guest.written)).toBe(helloOf(own))
})

test('times out on a silent peer', async () => {
  const { clock, stream, end } = begin()
  stream.come('meet1 {')
  await clock.advance(peerHandshakeMsMax - 1)
  expect(stream.end).toBe(undefined)
  await clock.advance(1)
  expect(await end).toMatchObject({ code: 'peer-unreachable' })
  expect(stream.end).toBe('aborted')
})

test('fails immediately with "peer-unreachable" on a disconnect mid-hello', async () => {
  const { clock, stream, end } = begin()
  stream.come('meet1 {')
  stream.cut()
  expect(await end).toMatchObject({
    code: 'peer-unreachable',
    message: expect.stringContaining('closed the connection'),
  })
  expect(clock.nextAlarmMs).toBe(Infinity)
})
