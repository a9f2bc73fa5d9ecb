import { expect, test } from 'vitest'
import { book, Machines } from '../mirrors/machines.ts'

test('a root below an entity on another node answers through every node, at once', async () => {
  await using cluster = await Machines.open()
  const nodeOf = (name: string) => cluster.node(name).node
  for (const [index, home] of [...'abcabc'].entries()) {
    for (const name of 'abc') await cluster.through(nodeOf(name).lookup(`item/${index}`).ask('get'))
    const path = `item/${index}/book`
    const ref = await cluster.through(nodeOf(home).spawn(book, path))
    await cluster.through(ref.ask('add', 5))
    const expected = await cluster.through(ref.ask('get'))
    for (const name of 'abc')
      expect(await cluster.through(nodeOf(name).lookup(path).ask('get'))).toEqual(expected)
    ref.stop()
  }
  await cluster.advance(1_000)
  for (const name of 'abc') expect(nodeOf(name).coordinator.nestedRoots.size).toBe(0)
})
