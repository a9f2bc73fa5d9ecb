// A burst that fits its receivers' mailboxes can exceed the queue that they share on the way to their node.
import { expect, test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { linkMessagesWaitingMax } from '../../../transports/link/link.ts'
import { clerk } from './shutdown/clerk.ts'

const load = [new URL('./shutdown/clerk.ts', import.meta.url).pathname]

test('a full queue to a node makes a dead letter of each further tell, and an offer waits', async () => {
  await using cluster = new TestCluster({ seed: 1 })
  const [{ node }] = await cluster.startAll(['a', 'b'], { load })
  const first = await cluster.through(node.spawn(clerk, { name: 'first', place: { node: 'b' } }))
  const second = await cluster.through(node.spawn(clerk, { name: 'second', place: { node: 'b' } }))
  await cluster.through(Promise.all([first.ask('filed'), second.ask('filed')]))
  const numbers = Array.from({ length: linkMessagesWaitingMax * 0.6 }, (_, index) => index)

  for (const ref of [first, second]) for (const number of numbers) ref.tell('file', number)
  await cluster.through(second.offer('file', 'offered'))

  const { deadLetters } = node.runtime.host
  expect(deadLetters.counts()).toEqual({ 'wire-full': deadLetters.total })
  expect(await cluster.through(first.ask('filed'))).toEqual(numbers)
  expect(await cluster.through(second.ask('filed'))).toEqual([
    ...numbers.slice(0, -deadLetters.total),
    'offered',
  ])
})
