// A move between real nodes: real keys, real sockets, real time.
import { expect, test } from 'vitest'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import { found, SystemClusterFixture } from '../fixtures/system-cluster.ts'
import type { Ref } from '../../../../runtime/definitions/actor.ts'

test('loses no messages while a counter moves back and forth', async () => {
  await using room = await SystemClusterFixture.open()
  const [a, b] = await room.startAll(['a', 'b'])
  const here = (await a!.spawn(counter, 'clicks')) as unknown as Ref
  const there = await found(b!, 'clicks')
  let isOver = false
  const telling = [here, there].map(async (ref) => {
    let told = 0
    while (!isOver) {
      for (let i = 0; i < 20; i++, told++) ref.tell('increment', 1)
      await ref.ask('value')
    }
    return told
  })
  for (const node of ['b', 'a', 'b', 'a', 'b']) await a!.move(here, { node })
  isOver = true
  const told = (await Promise.all(telling)).reduce((sum, one) => sum + one, 0)
  expect(await here.ask('value')).toBe(told)
  expect(b!.coordinator?.directory.homes.get('clicks')).toBeDefined()
})
