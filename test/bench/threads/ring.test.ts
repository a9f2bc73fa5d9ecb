// Tests ordering, wraparound and backpressure of the baseline ring.
import { MessageChannel } from 'node:worker_threads'
import { expect, test } from 'vitest'
import {
  columnWords,
  fullWord,
  newRing,
  parkedWord,
  RingView,
  room,
} from '../../../bench/limit/threads/ring.ts'
import { RingReader } from '../../../bench/limit/threads/ring-reader.ts'
import { RingWriter } from '../../../bench/limit/threads/ring-writer.ts'
import type { MessagePort } from 'node:worker_threads'

/** A ring whose both ends are in one thread; nothing is read before there is a reader. */
function pair() {
  const ring = newRing()
  const { port1, port2 } = new MessageChannel()
  return { view: new RingView(ring), writer: new RingWriter(ring, port1), ring, port1, port2 }
}

function frame(size: number, mark: number) {
  const columns = new Int32Array(columnWords).fill(mark)
  return { columns, count: 1, body: Buffer.alloc(size, mark), start: 0, end: size }
}

/** Frames received so far. `next` resolves with the following ones. */
function read(ring: SharedArrayBuffer, port: MessagePort) {
  const got: unknown[] = []
  let next = Promise.withResolvers<unknown>()
  const take = (what: unknown): void => {
    got.push(what)
    next.resolve(what)
    next = Promise.withResolvers()
  }
  // The constructor performs the first read.
  const reader = new RingReader(ring, port, {
    frame: (columns, count, body) => take([columns[0], count, body.length, body[0]]),
    onPort: take,
    room: () => take('room'),
  })
  return { reader, got, next: () => next.promise }
}

test('delivers ring and port frames in order', () => {
  const { writer, ring, port1, port2 } = pair()
  expect(writer.write(frame(10, 1))).toBe(true)
  expect(writer.writeOnPort('large', [])).toBe(true)
  expect(writer.write(frame(13, 2))).toBe(true)
  expect(read(ring, port2).got).toEqual([[1, 1, 10, 1], 'large', [2, 1, 13, 2]])
  port1.close()
})

test('rejects writes when full and wraps around after a read', async () => {
  const { writer, ring, port1, port2 } = pair()
  const size = 60_000
  const taken = [1, 2, 3, 4, 5, 6].filter((mark) => writer.write(frame(size, mark)))
  expect(taken).toEqual([1, 2, 3, 4])
  const { got, next } = read(ring, port2)
  expect(got).toEqual(taken.map((mark) => [mark, 1, size, mark]))
  const fifth = next()
  expect(writer.write(frame(size, 5))).toBe(true)
  expect(await fifth).toEqual([5, 1, size, 5])
  port1.close()
})

test('notifies a blocked writer when half of the ring is free', async () => {
  const { writer, view, ring, port1, port2 } = pair()
  while (writer.write(frame(60_000, 1)));
  expect(writer.wantRoom()).toBe(true)
  expect(Atomics.load(view.head, fullWord)).toBe(1)
  const told = new Promise((resolve) => port1.once('message', resolve))
  read(ring, port2)
  expect(await told).toBe(room)
  expect(writer.wantRoom()).toBe(false)
  port1.close()
})

test('a reader that has parked is woken once', async () => {
  const { writer, view, ring, port1, port2 } = pair()
  const { got } = read(ring, port2)
  expect(Atomics.load(view.head, parkedWord)).toBe(1)
  const woken = new Promise((resolve) => port2.once('message', resolve))
  writer.write(frame(1, 1))
  writer.write(frame(1, 2))
  expect(Atomics.load(view.head, parkedWord)).toBe(0)
  await woken
  expect(got).toHaveLength(2)
  port1.close()
})
