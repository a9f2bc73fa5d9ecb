// A node stops while one of its roots is being moved.
import { describe, expect, test, vi } from 'vitest'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank } from '../membership/bank.ts'
import { clerk, desk } from './clerk.ts'
import { delayTransfer } from './slow-transfer.ts'

const load = [new URL('clerk.ts', import.meta.url).pathname]

/** Moves a clerk with a full mailbox from c to b, and stops c at `step`. Returns what the clerk did, and where. */
async function stopDuringMove(cluster, { thread, count, busyMs = 500 }, step, disturb) {
  let isReached = false
  const failpoint = (at) => {
    if (at !== step) return
    isReached = true
    disturb(moving)
  }
  const [a, , c] = await cluster.startAll(['a', 'b', 'c'], { load, threads: thread, failpoint })
  await cluster.advance(3_000)
  const done = []
  desk.wait = (ms) => pause(cluster.clock, ms)
  desk.record = (what, node) =>
    void done.push(`${what} on ${a.cluster.facts.memberByName(node) ? node : 'a node that has left'}`)
  // The drain leaves a root with this policy alone.
  const ref = await cluster.through(
    c.node.spawn(clerk, { name: 'clerk', onNodeLoss: 'stop', place: { node: 'c', thread } }),
  )
  ref.tell('wait', busyMs)
  for (let number = 0; number < count; number++) ref.tell('file', number)
  const moving = c.node.move(ref, { node: 'b' }).catch((fault) => fault)
  await cluster.until(() => isReached)
  await cluster.through(cluster.stop('c'))
  await cluster.advance(15_000)
  return [...done]
}

describe.for([
  { store: 'embedded', thread: 0, count: 1 },
  { store: 'embedded', thread: 1, count: 100 },
  { store: 'postgres', thread: 0, count: 100 },
])('%o', (setup) => {
  const filedOn = (node) => Array.from({ length: setup.count }, (_, number) => `${number} on ${node}`)

  test('a root in transfer handles its mailbox and stops before its node leaves', async () => {
    await using cluster = new Bank(setup.store)
    const slowTarget = () => delayTransfer(cluster, 'b', 3_000)
    expect(await stopDuringMove(cluster, setup, 'sent', slowTarget)).toEqual([...filedOn('c'), 'stop on c'])
    expect(cluster.node('b').cluster.moves.arriving).toBe(0)
  })

  test('a root whose move is being committed handles its mailbox on the target', async () => {
    await using cluster = new Bank(setup.store)
    const slowSource = () => cluster.network.clog(cluster.peerOf('c'), 100)
    expect(await stopDuringMove(cluster, setup, 'loaded', slowSource)).toEqual(filedOn('b'))
  })

  test('a root whose move the council refuses stops before its node leaves', async () => {
    await using cluster = new Bank(setup.store)
    const drainTarget = () => {
      const number = cluster.node('b').cluster.member
      void cluster.node('c').cluster.councilClient.proposals.propose({ type: 'drain', number })
      cluster.network.clog(cluster.peerOf('c'), 100)
    }
    expect(await stopDuringMove(cluster, setup, 'loaded', drainTarget)).toEqual([
      ...filedOn('c'),
      'stop on c',
    ])
  })

  test('a root whose move stays undecided is named in a warning, and does not resume on its node', async () => {
    await using cluster = new Bank(setup.store)
    let warn
    const withholdAnswer = () => {
      const source = cluster.node('c').cluster
      const { proposals } = source.councilClient
      const propose = proposals.propose.bind(proposals)
      warn = vi.spyOn(source, 'warn')
      vi.spyOn(proposals, 'propose').mockImplementationOnce((command) =>
        propose(command).then(() => new Promise(() => {})),
      )
    }
    expect(await stopDuringMove(cluster, setup, 'loaded', withholdAnswer)).toEqual(filedOn('b'))
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('before the move of "clerk" is decided'))
  })
})

test.for([
  [0, 1_400, 'completes'],
  [1, 1_400, 'completes'],
  [0, 8_000, 'is refused'],
])('on thread %i, a move that waits for a handler of %i ms %s', async ([thread, busyMs, end]) => {
  await using cluster = new Bank()
  let result
  await stopDuringMove(cluster, { thread, busyMs, count: 0 }, 'booked', (moving) => (result = moving))
  if (end === 'completes') expect(await result).toBeUndefined()
  else expect(await result).toMatchObject({ code: 'move-busy', outcome: 'known' })
})
