// Tests session multiplexing and log barriers.
import { expect, test } from 'vitest'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { memoryWires } from '../../../../transports/memory/memory-wire.ts'
import { PeerWire } from '../../../../node/cluster/peers/peer-wire.ts'
import type { Frame } from '../../../../runtime/contracts/wire.ts'

class End {
  readonly said: string[] = []
  readonly frames: number[] = []
  applied = 0
  waiting: { readonly index: number; readonly run: () => void }[] = []
  closed: string[] = []
  readonly peer: PeerWire

  constructor(session: ConstructorParameters<typeof PeerWire>[0]) {
    this.peer = new PeerWire(session, {
      message: (kind, bytes) => this.said.push(`${kind} ${new TextDecoder().decode(bytes)}`),
      closed: () => this.closed.push('session'),
      whenApplied: (index, run) => {
        if (this.applied >= index) run()
        else this.waiting.push({ index, run })
      },
    })
  }

  listen(): void {
    this.peer.wire.listen({
      frame: (_lane, frame) => this.frames.push(frame.words[4] ?? -1),
      room: () => undefined,
      closed: (why) => this.closed.push(why),
    })
  }

  apply(index: number): void {
    this.applied = index
    for (const { run } of this.waiting.splice(0)) run()
  }
}

function frame(id: number): Frame {
  return { words: Int32Array.of(4, 0, 0, 0, id, 0), count: 1, body: new Uint8Array(3), attachments: [] }
}

function bench(): { readonly clock: ManualClock; readonly a: End; readonly b: End } {
  const clock = new ManualClock()
  const [one, other] = memoryWires(clock)
  return { clock, a: new End(one), b: new End(other) }
}

test('delivers control messages before the link attaches and buffers actor messages', async () => {
  const { clock, a, b } = bench()
  a.peer.wire.write('messages', frame(1))
  a.peer.sendControl('council', new TextEncoder().encode('vote'))
  await clock.settle()
  expect([b.said, b.frames]).toEqual([['council vote'], []])
  b.listen()
  expect(b.frames).toEqual([1])
})

test('messages behind a barrier wait until its index is applied, and keep their order; those before it and signals do not', async () => {
  const { clock, a, b } = bench()
  b.listen()
  a.peer.wire.write('messages', frame(1))
  a.peer.requireIndex(7)
  a.peer.wire.write('messages', frame(2))
  a.peer.requireIndex(9)
  a.peer.wire.write('messages', frame(3))
  a.peer.wire.write('signals', frame(100))
  await clock.settle()
  expect(b.frames.toSorted()).toEqual([1, 100])
  b.apply(7)
  expect(b.frames.filter((id) => id < 100)).toEqual([1, 2])
  b.apply(9)
  a.peer.wire.write('messages', frame(4))
  await clock.settle()
  expect(b.frames.filter((id) => id < 100)).toEqual([1, 2, 3, 4])
})

test('delivers early signals first, regardless of barriers', async () => {
  const { clock, a, b } = bench()
  a.peer.wire.write('signals', frame(1))
  a.peer.requireIndex(7)
  a.peer.wire.write('messages', frame(10))
  a.peer.wire.write('signals', frame(2))
  await clock.settle()
  b.listen()
  a.peer.wire.write('signals', frame(3))
  await clock.settle()
  expect(b.frames).toEqual([1, 2, 3])
  b.apply(7)
  expect(b.frames).toEqual([1, 2, 3, 10])
})

test('sends one barrier per index', async () => {
  const { clock, a, b } = bench()
  b.listen()
  a.peer.requireIndex(5)
  a.peer.wire.write('messages', frame(1))
  a.peer.requireIndex(5)
  a.peer.wire.write('messages', frame(2))
  await clock.settle()
  expect(b.waiting).toHaveLength(1)
})

test('reports a closed session to the link and the node', async () => {
  const { clock, a, b } = bench()
  b.listen()
  a.peer.cut()
  await clock.settle()
  expect(b.closed.toSorted()).toEqual(['cut', 'session'])
})
