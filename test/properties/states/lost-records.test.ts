// Nothing takes the place of stored data: a patch meets only its own base, and a replaced state leaves the journal.
import { expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { countLostChanges } from '../../../node/commands/built-in/journal/lost-changes.ts'
import { rebuildState } from '../../../runtime/durable/state/replay.ts'

const initial = () => ({
  rows: Array.from({ length: 200 }, (_, id) => ({ id, paid: 0, text: 'an open invoice' })),
})
const edits = {
  postpone: ({ rows }) => void rows.push(rows.shift()),
  add: ({ rows }) => void rows.push({ id: rows.length, paid: 0, text: '' }),
  pay: ({ rows }) => void (rows.find(({ id }) => id === 25).paid += 100),
}
const book: any = defineEntity('book', {
  state: initial,
  on: { edit: ({ state }, name: string) => edits[name](state), get: ({ state }) => state },
})
const script = ['add', 'postpone', 'pay', 'add', 'postpone', 'pay', 'pay']

async function written() {
  const node = await startTestNode()
  for (const name of script) await node.entity(book, 'one').ask('edit', name)
  const { journal, codec } = node.runtime.host.durability!
  return { node, journal, codec, records: await journal.read('book/one', 1, 100) }
}

test('after an accepted gap, an entity has its last state before the gap', async () => {
  const { journal, codec, records } = await written()
  for (let lost = 1; lost < script.length - 1; lost++) {
    const kept = records.toSpliced(lost, 1)
    const model = initial()
    for (const name of script.slice(0, lost)) edits[name](model)
    const replay = await rebuildState(
      { definition: book, id: 'book/one', fresh: initial },
      codec,
      async (_, take) => {
        for (const record of kept) take(record, true)
      },
    )
    expect(replay.state).toEqual(model)
    const damaged: any = {
      heads: (after, most) => journal.heads(after, most),
      read: async (_, from) => kept.filter(({ seq }) => seq >= from),
    }
    expect(await countLostChanges({ journal: damaged, codec })).toMatchObject({
      lostRecords: 1,
      lostPatches: script.length - lost - 1,
    })
  }
})

test.each(['is read', 'gets no message'])(
  'an entity that %s after a restart drops its replaced states',
  async (how) => {
    const { journal } = await written()
    await using node = await startTestNode({ journal, load: [] })
    const ref = node.entity(book, 'one')
    if (how === 'is read') await ref.ask('get')
    await node.advance(how === 'is read' ? 400_000 : 800_000)
    const { seq, snapshotSeq } = (await journal.head('book/one'))!
    expect([seq, snapshotSeq]).toEqual([script.length + 1, script.length + 1])
  },
)
