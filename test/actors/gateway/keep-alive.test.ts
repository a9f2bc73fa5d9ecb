// A stream is never silent for long, and nothing is written after its end.
import { expect, test } from 'vitest'
import { KeptAliveStream } from '../../../actors/gateway/providers/keep-alive.ts'
import { AppClock } from '../../../node/platform/app-clock.ts'
import { ManualClock } from '../../../scenarios/testing/index.ts'

function open(write = async () => {}) {
  const clock = new ManualClock()
  const startMs = clock.now()
  const written = []
  const stream = new KeptAliveStream(new AppClock(clock), (text) => {
    written.push([(clock.now() - startMs) / 1_000, text.trim()])
    return write()
  })
  return { clock, stream, written }
}

test('waits longer for the headers, and then fills each silence', async () => {
  const { clock, stream, written } = open()
  await clock.advance(21_000)
  stream.begin()
  await stream.write('a')
  await clock.advance(4_000)
  await stream.write('b')
  await clock.advance(6_000)
  await stream.close()
  await clock.advance(60_000)
  expect(written).toEqual([
    [15, ': keep-alive'],
    [20, ': keep-alive'],
    [21, 'a'],
    [25, 'b'],
    [30, ': keep-alive'],
  ])
})

test('queues no keep-alives for a client that does not read', async () => {
  const read = Promise.withResolvers()
  const { clock, stream, written } = open(() => read.promise)
  stream.begin()
  await clock.advance(60_000)
  const later = stream.write('a')
  expect(written).toEqual([[5, ': keep-alive']])
  read.resolve()
  await later
  expect(written.at(-1)).toEqual([60, 'a'])
})
