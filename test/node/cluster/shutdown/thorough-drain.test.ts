// A root keeps its state and mail when a stop meets a move or a brief partition.
import { describe, expect, test } from 'vitest'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank } from '../membership/bank.ts'
import { clerk, desk } from './clerk.ts'
import { delayTransfer } from './slow-transfer.ts'

const load = [new URL('clerk.ts', import.meta.url).pathname]

/** Starts a busy clerk on c. After `disturb`, it must have every number that was sent, in order. */
async function expectNothingLost({ store, threads, count }, disturb) {
  await using cluster = new Bank(store)
  const steps = new Set()
  const failpoint = (step) => void steps.add(step)
  const [a] = await cluster.startAll(['a', 'b', 'c'], { load, threads, failpoint })
  await cluster.advance(4_000)
  desk.wait = (ms) => pause(cluster.clock, ms)
  const ref = await cluster.through(a.node.spawn(clerk, { name: 'clerk', place: { node: 'c' } }))
  const sent = []
  const sendFrom = (name) => {
    refAt(cluster.node(name).node.runtime.host, 'clerk').tell('file', sent.length)
    sent.push(sent.length)
  }
  sendFrom('b')
  await cluster.advance(500)
  while (sent.length <= count) {
    ref.tell('wait', 1_000 / count)
    sendFrom('a')
  }
  await disturb({
    cluster,
    sendFrom,
    stop: (name) => cluster.through(cluster.stop(name)),
    cut: (name, flavour) => void pause(cluster.clock, 2_000).then(cluster.cutOff([name], flavour)),
    moveUntil(step) {
      steps.clear()
      a.node.move(ref, { node: 'b' }).catch(() => undefined)
      return cluster.until(() => steps.has(step))
    },
  })
  await cluster.advance(3_000)
  expect(await cluster.through(ref.ask('filed'))).toEqual(sent)
}

describe.for([
  { store: 'embedded', threads: 0, count: 1 },
  { store: 'postgres', threads: 1, count: 100 },
])('%o', (setup) => {
  test.for(['booked', 'restored', 'loaded', 'decided'])('the target stops when a move is %s', (step) =>
    expectNothingLost(setup, async ({ moveUntil, stop }) => {
      await moveUntil(step)
      await stop('b')
    }),
  )

  test('the source stops during a slow move', () =>
    expectNothingLost(setup, async ({ cluster, moveUntil, stop }) => {
      cluster.network.clog(cluster.peerOf('b'), 10)
      await moveUntil('sent')
      delayTransfer(cluster, 'b', 3_000)
      await stop('c')
    }))

  test('a node stops while a sender is cut off', () =>
    expectNothingLost(setup, async ({ cluster, cut, sendFrom, stop }) => {
      // The drain then chooses a, which has fewer roots.
      await cluster.through(cluster.node('b').node.spawn(clerk, { name: 'other', place: { node: 'b' } }))
      await cluster.advance(1_500)
      cut('b', 'drop')
      sendFrom('b')
      await stop('c')
    }))

  test('a node stops while its connections are reset', () =>
    expectNothingLost(setup, async ({ cluster, cut, stop }) => {
      await cluster.advance(100)
      cut('c', 'reset')
      await cluster.advance(100)
      await stop('c')
    }))
})
