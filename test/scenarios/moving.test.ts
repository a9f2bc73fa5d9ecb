// Tests the tally actor of the moving scenario.
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { sender, tally } from '../../scenarios/stories/moving/tally.ts'

const load = ['scenarios/stories/moving/tally.ts']

test('a tally that moves between bursts has the same sum in each thread', async () => {
  await using node = await startTestNode({ threads: 2, load })
  const to = await node.spawn(tally, { name: 'tally', place: { thread: 1 } })
  const from = await node.spawn(sender, { name: 'sender', place: { thread: 2 } }, to)
  for (const thread of [2, 0, 1]) {
    const sending = from.ask('send', 250)
    await node.move(to, { thread })
    await sending
  }
  expect(await to.ask('sum')).toEqual({ counted: 750, flaws: 0 })
})

test('a tally detects duplicate, reordered and missing messages', async () => {
  await using node = await startTestNode()
  const to = await node.spawn(tally)
  for (const number of [1, 1, 2, 4, 3]) to.tell('count', { from: 'somebody', number })
  expect(await to.ask('sum')).toEqual({ counted: 5, flaws: 3 })
})
