import { expect, test } from 'vitest'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank } from '../membership/bank.ts'
import { clerk, desk } from './clerk.ts'

const load = [new URL('clerk.ts', import.meta.url).pathname]

// The moving root could otherwise send to a stopped actor, and wait for that actor's node to leave.
test('a node stops its actors only after another stopping node has drained', async () => {
  await using cluster = new Bank()
  const [a] = await cluster.startAll(['a', 'b', 'c', 'd', 'e'], { load })
  await cluster.advance(4_000)
  const done = []
  desk.wait = (ms) => pause(cluster.clock, ms)
  desk.record = (what, node) => void done.push(`${what} on ${node}`)
  const moving = await cluster.through(a.node.spawn(clerk, { name: 'moving', place: { node: 'd' } }))
  // The drain leaves a root with this policy alone.
  await cluster.through(a.node.spawn(clerk, { name: 'staying', onNodeLoss: 'stop', place: { node: 'e' } }))
  moving.tell('wait', 3_000)
  await cluster.advance(100)
  const stopped = Promise.all(['d', 'e'].map((name) => cluster.stop(name)))
  await cluster.advance(2_000)
  expect(done).toEqual([])
  await cluster.through(stopped)
  expect(done).toEqual(['stop on e'])
  expect(await cluster.through(moving.ask('filed'))).toEqual([])
})
