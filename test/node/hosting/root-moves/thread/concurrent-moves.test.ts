// Tests ordering on real threads while senders and receivers move.
import { expect, test } from 'vitest'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { seededRandom } from '../../../../../runtime/contracts/random.ts'
import { startNode } from '../../../../../node/start-node.ts'
import { shooter, target } from '../../threads/fixtures/ordering-actors.ts'

const rounds = 500
const times = 10

test('preserves order and loses no messages while all actors move', async () => {
  await using node = await startNode({
    name: 'crowd',
    threads: 2,
    load: [new URL('../../threads/fixtures/ordering-actors.ts', import.meta.url).href],
  })
  const random = seededRandom(7)
  const place = (index: number): { readonly thread: number } => ({ thread: index % 3 })
  const targets = await Promise.all(
    [0, 1, 2, 3, 4, 5].map((index) => node.spawn(target, { name: `target-${index}`, place: place(index) })),
  )
  const shooters = await Promise.all(
    [0, 1, 2, 3].map((index) =>
      node.spawn(shooter, { name: `shooter-${index}`, place: place(index) }, targets),
    ),
  )
  const all = [...targets, ...shooters]
  let moves = 0
  for (let round = 0; round < rounds; round++) {
    for (const one of shooters) one.tell('shoot', times)
    const tries = Array.from({ length: 5 }, async () => {
      try {
        await node.move(all[random.integer(all.length)]!, { thread: random.integer(3) })
        moves++
      } catch (fault) {
        // The root or its receivers are already moving.
        if (!Fault.is(fault) || !['move-refused', 'move-busy'].includes(fault.code)) throw fault
      }
    })
    await Promise.all(tries)
  }
  for (const one of shooters) expect(await one.ask('finish')).toBe(rounds * times)
  for (const one of targets)
    expect(await one.ask('tally')).toEqual({ count: shooters.length * rounds * times, disordered: 0 })
  expect(moves).toBeGreaterThan(rounds)
  expect((await node.auditAll()).differences).toEqual([])
})
