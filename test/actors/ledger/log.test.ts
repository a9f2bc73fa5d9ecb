// The log runs ahead of its journal, and shows no entry that the journal then lacks.
import { expect, test } from 'vitest'
import { log, sizeOf } from '../../../actors/ledger/log.ts'
import { tile, tileSize } from '../../../actors/ledger/tile.ts'
import { Tree } from '../../../actors/ledger/tree.ts'
import { Fault } from '../../../index.ts'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { ManualClock, startTestNode } from '../../../scenarios/testing/index.ts'

test('appends again after many failed writes in a row', async () => {
  const journal = new MemoryJournal(new ManualClock())
  await using node = await startTestNode({ journal })
  const ref = await node.spawn(log, 'log')
  const replies = []
  for (let round = 0; round <= 10; round++) {
    if (round < 10) journal.failNext(new Fault('journal-full', 'Planted', { hint: 'None.' }))
    replies.push(ref.ask('append', '\n0\n{"kind":"a"}').catch(({ code }) => code))
    await node.advance(1_100)
  }
  expect(await Promise.all(replies)).toEqual([...Array.from({ length: 10 }, () => 'journal-full'), [0]])
})

test.each([1, 2, 3, 4, 5])('every index and size that was seen survives failed writes (%i)', async (seed) => {
  const random = seededRandom(seed)
  const journal = new MemoryJournal(new ManualClock())
  const node = await startTestNode({ journal })
  const ref = await node.spawn(log, 'log')
  const seen = new Map()
  let sizeSeen = 0
  for (let round = 0; round < 30; round++) {
    const kinds = Array.from({ length: 100 }, (_, index) => `${round}.${index}`)
    const batch = [`writer${round}`, 0, ...kinds.map((kind) => JSON.stringify({ kind }))].join('\n')
    if (random.next() < 0.5) journal.hold()
    else journal.letGo()
    if (round % 12 === 6 + seed) journal.failNext(new Fault('journal-full', 'Planted', { hint: 'None.' }))
    ref.ask('append', batch).then(
      (indexes) => indexes.forEach((index, position) => seen.set(kinds[position], index)),
      () => {},
    )
    ref.ask('contents').then(
      (contents) => (sizeSeen = Math.max(sizeSeen, sizeOf(contents))),
      () => {},
    )
    await node.advance(300)
  }
  // The first node is left as a crash would leave it.
  journal.reboot()
  await using next = await startTestNode({ journal })
  const contents = await (await next.spawn(log, 'log')).ask('contents')
  const tree = new Tree(contents, (root) => next.entity(tile, root).ask('load'))
  const kinds = (await tree.leaves(0, tree.size)).map((leaf) => JSON.parse(leaf).kind)
  expect(seen.size).toBeGreaterThan(2 * tileSize)
  expect(tree.size).toBeGreaterThanOrEqual(sizeSeen)
  for (const [kind, index] of seen) expect(kinds[index]).toBe(kind)
})
