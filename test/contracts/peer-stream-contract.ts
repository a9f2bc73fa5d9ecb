// Contract tests for every peer stream implementation.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { StreamRecorder } from './stream-recorder.ts'
import type { PeerStream } from '../../runtime/contracts/transport.ts'

/** Bytes that differ from place to place, and from seed to seed. */
export function patternOf(length: number, seed = 0): Uint8Array {
  const bytes = new Uint8Array(length)
  for (let at = 0; at < length; at++) bytes[at] = at * 31 + (at >>> 8) * 7 + seed * 101
  return bytes
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  return new Uint8Array(Buffer.concat(parts))
}

/** Compares without producing a huge diff. */
function isSame(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.from(one.buffer, one.byteOffset, one.byteLength).equals(other)
}

/** @param connect makes two ends of a new stream: the one that was dialled, and the one that was opened by it */
export function peerStreamContract(connect: () => Promise<[PeerStream, PeerStream]>): void {
  async function heard(): Promise<[StreamRecorder, StreamRecorder]> {
    const [near, remote] = await connect()
    return [new StreamRecorder(near), new StreamRecorder(remote)]
  }

  async function closedBoth([near, remote]: [StreamRecorder, StreamRecorder]): Promise<void> {
    near.stream.close()
    expect(await Promise.all([near.closing, remote.closing])).toEqual([undefined, undefined])
  }

  test('each end reports its peer and direction', async () => {
    const pair = await heard()
    const [{ stream: near }, { stream: remote }] = pair
    expect(near.peer).not.toBe(remote.peer)
    expect([near.isDialled, remote.isDialled]).toEqual([true, false])
    expect(near.purpose).toBe(remote.purpose)
    expect(near.way).toBe(remote.way)
    expect(near.address.length).toBeGreaterThan(0)
    await closedBoth(pair)
  })

  test('delivers bytes intact and in order in both directions, from one byte to several MiB', async () => {
    const pair = await heard()
    const [near, remote] = pair
    const sizes = [1, 2, 4_095, 4_096, 4_097, 65_535, 65_536, 65_537, 262_144, 1_000_003, 4_194_304]
    const parts = sizes.map((size, index) => patternOf(size, index))
    const bytes = sizes.reduce((sum, size) => sum + size, 0)
    for (const part of parts) {
      near.stream.write(part)
      remote.stream.write(part)
    }
    await Promise.all([near.untilBytes(bytes), remote.untilBytes(bytes)])
    expect(isSame(remote.bytes, joined(parts))).toBe(true)
    expect(isSame(near.bytes, joined(parts))).toBe(true)
    await closedBoth(pair)
  })

  test('chunk boundaries do not affect the data', async () => {
    const pair = await heard()
    const [near, remote] = pair
    const sent: Uint8Array[] = []
    let bytes = 0
    const piece = fc.oneof(fc.integer({ min: 1, max: 64 }), fc.integer({ min: 1, max: 70_000 }))
    await fc.assert(
      fc.asyncProperty(fc.array(piece, { minLength: 1, maxLength: 24 }), async (sizes) => {
        for (const size of sizes) {
          const part = patternOf(size, sent.length)
          sent.push(part)
          bytes += size
          near.stream.write(part)
        }
        await remote.untilBytes(bytes)
        expect(remote.byteCount).toBe(bytes)
      }),
      { numRuns: 40 },
    )
    expect(isSame(remote.bytes, joined(sent))).toBe(true)
    await closedBoth(pair)
  })

  test('delivers 100,000 small writes made in one turn', async () => {
    const pair = await heard()
    const [near, remote] = pair
    const parts = Array.from({ length: 100_000 }, (_, index) => patternOf(1 + (index % 7), index))
    for (const part of parts) near.stream.write(part)
    const whole = joined(parts)
    await remote.untilBytes(whole.byteLength)
    expect(isSame(remote.bytes, whole)).toBe(true)
    await closedBoth(pair)
  })

  test('buffers data until a listener is attached', async () => {
    const [nearStream, remoteStream] = await connect()
    const near = new StreamRecorder(nearStream)
    const early = patternOf(100_000)
    await near.write(early)
    const remote = new StreamRecorder(remoteStream)
    await remote.untilBytes(early.byteLength)
    near.stream.write(patternOf(3))
    await remote.untilBytes(early.byteLength + 3)
    expect(isSame(remote.bytes, joined([early, patternOf(3)]))).toBe(true)
    await closedBoth([near, remote])
  })

  test('counts queued bytes and signals drain once', async () => {
    const pair = await heard()
    const [near] = pair
    expect(near.stream.queuedBytes).toBe(0)
    near.stream.write(patternOf(300_000))
    near.stream.write(patternOf(10))
    expect(near.stream.queuedBytes).toBeGreaterThan(0)
    await near.until(() => near.drainedCount === 1)
    expect(near.stream.queuedBytes).toBe(0)
    near.stream.write(patternOf(10))
    expect(near.stream.queuedBytes).toBeGreaterThan(0)
    await near.until(() => near.drainedCount === 2)
    expect(near.stream.queuedBytes).toBe(0)
    await closedBoth(pair)
    expect(near.drainedCount).toBe(2)
  })

  test('memory may be used again once it was drained', async () => {
    const pair = await heard()
    const [near, remote] = pair
    const slab = new Uint8Array(65_536)
    const sent: Uint8Array[] = []
    for (let round = 0; round < 40; round++) {
      slab.set(patternOf(slab.byteLength, round))
      sent.push(slab.slice())
      await near.write(slab)
      slab.fill(255)
    }
    await remote.untilBytes(40 * 65_536)
    expect(isSame(remote.bytes, joined(sent))).toBe(true)
    await closedBoth(pair)
  })

  test('a writer that stops at its own limit until drained moves 16 MiB with no more than that queued', async () => {
    const pair = await heard()
    const [near, remote] = pair
    remote.keeps = false
    const slab = patternOf(65_536)
    const limitBytes = 524_288
    let most = 0
    for (let count = 0; count < 256; count++) {
      near.stream.write(slab)
      most = Math.max(most, near.stream.queuedBytes)
      if (near.stream.queuedBytes >= limitBytes) await near.untilDrained()
    }
    await remote.untilBytes(256 * 65_536)
    expect(remote.byteCount).toBe(256 * 65_536)
    expect(most).toBeLessThanOrEqual(limitBytes + slab.byteLength)
    await closedBoth(pair)
  })

  test('a write of no bytes does nothing', async () => {
    const pair = await heard()
    const [near, remote] = pair
    near.stream.write(new Uint8Array(0))
    expect(near.stream.queuedBytes).toBe(0)
    near.stream.write(patternOf(1))
    await remote.untilBytes(1)
    await closedBoth(pair)
    expect(near.events).toEqual(['drained', 'closed'])
  })

  test('a close sends what was written before, and ends both sides without a fault', async () => {
    const pair = await heard()
    const [near, remote] = pair
    const sent = patternOf(3_000_000)
    near.stream.write(sent)
    await closedBoth(pair)
    expect(isSame(remote.bytes, sent)).toBe(true)
    expect(near.stream.queuedBytes).toBe(0)
  })

  test('both sides may close at once, and again', async () => {
    const [near, remote] = await heard()
    near.stream.close()
    remote.stream.close()
    near.stream.close()
    expect(await Promise.all([near.closing, remote.closing])).toEqual([undefined, undefined])
    near.stream.close()
    remote.stream.abort(new Error('too late'))
    near.stream.abort(new Error('too late'))
    expect(near.events.filter((event) => event === 'closed')).toHaveLength(1)
  })

  test('the side that was dialled may close as well', async () => {
    const [near, remote] = await heard()
    remote.stream.write(patternOf(70_000))
    remote.stream.close()
    expect(await Promise.all([near.closing, remote.closing])).toEqual([undefined, undefined])
    expect(isSame(near.bytes, patternOf(70_000))).toBe(true)
  })

  test('an abort ends both sides at once, here with its reason and there with a fault', async () => {
    const [near, remote] = await heard()
    near.stream.write(patternOf(1_000_000))
    const why = new Error('enough')
    near.stream.abort(why)
    expect(await near.closing).toBe(why)
    expect(await remote.closing).toBeInstanceOf(Error)
    expect(near.stream.queuedBytes).toBe(0)
  })

  test('a write after the end is dropped', async () => {
    const pair = await heard()
    const [near, remote] = pair
    near.stream.close()
    near.stream.write(patternOf(10))
    await Promise.all([near.closing, remote.closing])
    near.stream.write(patternOf(10))
    remote.stream.write(patternOf(10))
    expect([near.stream.queuedBytes, remote.stream.queuedBytes, remote.byteCount]).toEqual([0, 0, 0])
  })

  test('a listener attached after close receives the data and then the close', async () => {
    const [nearStream, remoteStream] = await connect()
    const near = new StreamRecorder(nearStream)
    await near.write(patternOf(1_000))
    near.stream.close()
    const nearEnd = await near.closing
    const remote = new StreamRecorder(remoteStream)
    expect([nearEnd, await remote.closing]).toEqual([undefined, undefined])
    expect(remote.events).toEqual(['data', 'closed'])
    expect(isSame(remote.bytes, patternOf(1_000))).toBe(true)
  })

  test('streams do not mix', async () => {
    const pairs: [StreamRecorder, StreamRecorder][] = []
    for (let count = 0; count < 4; count++) pairs.push(await heard())
    for (const [index, [near]] of pairs.entries()) {
      for (let count = 0; count < 16; count++) near.stream.write(patternOf(50_000, index))
    }
    for (const [index, [, remote]] of pairs.entries()) {
      await remote.untilBytes(16 * 50_000)
      const whole = joined(Array.from({ length: 16 }, () => patternOf(50_000, index)))
      expect(isSame(remote.bytes, whole)).toBe(true)
    }
    for (const pair of pairs) await closedBoth(pair)
  })
}
