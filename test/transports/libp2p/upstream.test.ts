// Reproduces js-libp2p bugs and checks that Troupe's streams avoid them.
import { AbstractMessageStream } from '@libp2p/utils'
import { defaultLogger } from '@libp2p/logger'
import { expect, test } from 'vitest'
import { handedBytesMax } from '../../../transports/libp2p/muxed-stream.ts'
import { unreadBytesMax, windowBytesMax } from '../../../transports/libp2p/stack.ts'
import { patternOf } from '../../contracts/peer-stream-contract.ts'
import { StreamRecorder } from '../../contracts/stream-recorder.ts'
import { LoopbackNetwork } from './loopback-network.ts'
import type { SendResult } from '@libp2p/utils'
import type { TestNode } from './loopback-network.ts'

/** A stub on libp2p's stream base class that accepts a configurable number of bytes. */
class BareStream extends AbstractMessageStream {
  takes = Infinity
  readonly sent: number[] = []

  constructor() {
    super({ log: defaultLogger().forComponent('test') })
  }

  sendData(list: Iterable<Uint8Array> & { readonly byteLength: number }): SendResult {
    const sentBytes = Math.min(this.takes, list.byteLength)
    this.takes -= sentBytes
    this.sent.push(sentBytes)
    return { sentBytes, canSendMore: this.takes > 0 }
  }

  sendReset(): void {}
  sendPause(): void {}
  sendResume(): void {}
  async close(): Promise<void> {}
}

async function mains(network: LoopbackNetwork): Promise<[StreamRecorder, StreamRecorder]> {
  const [near, remote] = [await network.node(), await network.node()]
  return (await network.pair(near, remote)).map((stream) => new StreamRecorder(stream)) as [
    StreamRecorder,
    StreamRecorder,
  ]
}

test('upstream: a stream whose sink takes a part of a million buffers throws', () => {
  const stream = new BareStream()
  stream.takes = 0
  stream.send(Uint8Array.of(0))
  for (let count = 0; count < 1_000_000; count++) stream.send(Uint8Array.of(0))
  stream.takes = 1
  expect(() => {
    stream.writableNeedsDrain = false
    stream.send(Uint8Array.of(0))
  }).toThrow(RangeError)
})

test('delivers 200,000 small buffers queued behind the window', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = await mains(network)
  const count = 200_000
  for (let index = 0; index < count; index++)
    near.stream.write(Uint8Array.of(index & 255, (index >>> 8) & 255, 7))
  expect(near.stream.queuedBytes).toBeGreaterThan(handedBytesMax)
  await remote.untilBytes(count * 3)
  const bytes = remote.bytes
  expect(
    bytes.every(
      (byte, at) => byte === [Math.floor(at / 3) & 255, (Math.floor(at / 3) >>> 8) & 255, 7][at % 3],
    ),
  ).toBe(true)
})

test('upstream: what is sent within `idle` stays in the queue', () => {
  const stream = new BareStream()
  stream.addEventListener('idle', () => stream.send(Uint8Array.of(2)), { once: true })
  stream.send(Uint8Array.of(1))
  expect([stream.sent.length, stream.writeBufferLength]).toEqual([1, 1])
})

test('upstream: onDrain reuses its promise, so a second wait returns immediately', async () => {
  const stream = new BareStream()
  stream.takes = 1
  stream.send(Uint8Array.of(1))
  const first = stream.onDrain()
  stream.safeDispatchEvent('drain')
  await first
  stream.writableNeedsDrain = true
  await stream.onDrain()
  expect(stream.writableNeedsDrain).toBe(true)
})

test('a continuous writer gets every drain event and has a bounded queue', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = await mains(network)
  remote.keeps = false
  const slab = patternOf(65_536)
  let most = 0
  for (let round = 0; round < 200; round++) {
    for (let count = 0; count < 4; count++) near.stream.write(slab)
    most = Math.max(most, near.stream.queuedBytes)
    await near.untilDrained()
  }
  await remote.untilBytes(200 * 4 * 65_536)
  expect(most).toBeLessThanOrEqual(4 * 65_536)
})

test('eight streams that write at once to one peer have bounded queues, whatever drains', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = [await network.node(), await network.node()]
  const pairs: [StreamRecorder, StreamRecorder][] = []
  for (let count = 0; count < 8; count++) {
    const [one, other] = await network.pair(near, remote)
    pairs.push([new StreamRecorder(one), new StreamRecorder(other)])
  }
  const slab = patternOf(65_536)
  let most = 0
  const write = async ([writer, reader]: [StreamRecorder, StreamRecorder]): Promise<void> => {
    reader.keeps = false
    for (let count = 0; count < 128; count++) {
      writer.stream.write(slab)
      most = Math.max(most, writer.stream.queuedBytes)
      if (writer.stream.queuedBytes > 262_144) await writer.untilDrained()
    }
    await reader.untilBytes(128 * 65_536)
  }
  await Promise.all(pairs.map(write))
  expect(most).toBeLessThanOrEqual(262_144 + 65_536)
})

test('eight concurrent relayed streams share one relay connection and arrive intact', async () => {
  await using network = new LoopbackNetwork()
  const relay = await network.node({ isRelay: true })
  const local = await network.node({ listen: [], relays: [relay.address] })
  const remote: TestNode = await network.node()
  const pairs: [StreamRecorder, StreamRecorder][] = []
  for (let count = 0; count < 8; count++) {
    const [one, other] = await network.pair(remote, local)
    pairs.push([new StreamRecorder(one), new StreamRecorder(other)])
  }
  const slab = patternOf(65_536)
  const write = async ([writer, reader]: [StreamRecorder, StreamRecorder]): Promise<void> => {
    for (let count = 0; count < 24; count++) {
      writer.stream.write(slab)
      if (writer.stream.queuedBytes > 262_144) await writer.untilDrained()
    }
    await reader.untilBytes(24 * 65_536)
    for (let at = 0; at < 24; at++) {
      expect(Buffer.compare(reader.bytes.subarray(at * 65_536, (at + 1) * 65_536), slab)).toBe(0)
    }
  }
  await Promise.all(pairs.map(write))
  expect(relay.transport.refusals.size).toBe(0)
})

test('a stream without a listener faults at its read buffer limit', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = [await network.node(), await network.node()]
  const [writer, silent] = await network.pair(near, remote)
  const ear = new StreamRecorder(writer)
  const slab = patternOf(65_536)
  let written = 0
  while (!ear.isOver && written < 16 * unreadBytesMax) {
    writer.write(slab)
    written += slab.byteLength
    if (writer.queuedBytes > 262_144)
      await Promise.race([ear.untilDrained().catch(() => undefined), ear.closing])
  }
  expect(await ear.closing).toMatchObject({ code: 'stream-broken' })
  expect(silent.queuedBytes).toBe(0)
})

test('a stream without a listener is not reset below its limit', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = [await network.node(), await network.node()]
  const [writer, silent] = await network.pair(near, remote)
  const ear = new StreamRecorder(writer)
  const bytes = unreadBytesMax - 65_536
  for (let at = 0; at < bytes; at += 65_536) await ear.write(patternOf(65_536))
  const late = new StreamRecorder(silent)
  await late.untilBytes(bytes)
  await ear.write(patternOf(10))
  await late.untilBytes(bytes + 10)
  expect(ear.isOver).toBe(false)
})

test('the window is at most half the read buffer limit, so a pause cannot reset a stream', () => {
  expect(windowBytesMax * 2).toBeLessThanOrEqual(unreadBytesMax)
})
