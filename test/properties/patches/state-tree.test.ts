// A tree, and a replay of its encoded patches, both equal a plain model after generated changes.
import { expect, test } from 'vitest'
import { BodyCodec } from '../../../node/journal/commit-codec.ts'
import { copyData } from '../../../runtime/base/copy-data.ts'
import { patchedState } from '../../../runtime/durable/state/patches/apply.ts'
import { StateTree } from '../../../runtime/durable/state/patches/state-tree.ts'
import { UnfitState } from '../../../runtime/durable/state/patches/tree-builder.ts'
import { change, dice, initial, textOf } from './changes.ts'
import type { StatePatch } from '../../../runtime/contracts/commit.ts'

const codec = new BodyCodec(String)
const stored = (patch: StatePatch): Uint8Array => new Uint8Array(codec.encode({ patch }, 'test'))

/** @param spoil plants a bug in each patch @returns how many changes were patches */
function compare(seed: number, spoil = (patch: StatePatch): StatePatch => patch): number {
  const r = dice(seed)
  let model = initial()
  const tree = StateTree.of(model) as StateTree
  let [replayed, patches] = [copyData<unknown>(model), 0]
  for (let message = 0; message < 150; message++) {
    const [next, handlers] = [copyData(model), 1 + r(2)]
    let difference
    for (let handler = 0; handler < handlers && !(difference instanceof UnfitState); handler++) {
      if (difference !== undefined) tree.advance(difference)
      const [own, changeSeed] = [tree.lend(), r(2 ** 24)]
      for (const state of [own, next]) change(state as any, changeSeed, String)
      difference = tree.compare(own)
    }
    if (difference instanceof UnfitState || r(10) === 0) {
      expect(textOf(tree.undo())).toBe(textOf(model))
      continue
    }
    const { patch } = codec.decode(stored({ changes: tree.changesWith(difference) }))
    replayed = patchedState({ version: 1, data: replayed }, spoil(patch!)).data
    model = next
    expect([textOf(tree.commit(difference)), textOf(replayed)]).toEqual([textOf(model), textOf(model)])
    patches++
  }
  return patches
}

test.each([1, 2, 3, 4])('memory and replay equal the model, seed %i', (seed) => {
  expect(compare(seed + 100 * Number(process.env['TEST_SEED'] ?? 0))).toBeGreaterThan(80)
})

test('the comparison finds a patch that forgets a removal', () => {
  const spoiled = (part: any): any =>
    part[0] === 'keys' ? ['keys', part[1].map(([key, one]) => [key, spoiled(one)]), []] : part
  expect(() => compare(1, ({ changes }) => ({ changes: changes.map(spoiled) }))).toThrow(/equal/)
})

const cards = () => Array.from({ length: 2_000 }, (_, id) => ({ id, title: `Card number ${id}`, votes: 0 }))
const large = () => ({
  list: cards(),
  map: new Map(cards().map((card) => [card.id, card])),
  byId: Object.fromEntries(cards().map((card) => [2 * card.id, card])),
  set: new Set(cards().map(({ title }) => title)),
  flags: cards().map(({ id }) => id % 2),
  text: 'word '.repeat(9_000),
})

test.each<[string, (state: ReturnType<typeof large>) => unknown]>([
  ['a filter', (s) => (s.list = s.list.filter(({ id }) => id % 500 !== 7))],
  ['a map with a spread', (s) => (s.list = s.list.map((one) => ({ ...one, votes: Number(one.id === 9) })))],
  ['a move to the front', (s) => s.list.unshift(s.list.pop()!)],
  ['a new number among the keys', (s) => (s.byId[7] = { id: 7, title: '', votes: 0 })],
  ['a key that moves to the end', (s) => s.map.delete(5) && s.map.set(5, { id: 5, title: '', votes: 1 })],
  ['a new member', (s) => s.set.add('new').delete('Card number 5')],
  ['one of many equal numbers', (s) => s.flags.splice(50, 1, 1, 1)],
  ['an edit of a text', (s) => (s.text = `${s.text.slice(0, 999)}!${s.text.slice(999)}`)],
])('%s takes a small patch', (_, edit) => {
  const tree = StateTree.of(large()) as StateTree
  const own = tree.lend() as ReturnType<typeof large>
  edit(own)
  expect(stored({ changes: tree.changesWith(tree.compare(own) as any) }).length).toBeLessThan(200)
})

test.each([
  [['keys', [['__proto__', ['keys', [['polluted', ['=', 1]]], []]]], []]],
  [['keys', [['list', ['list', [[0, 9]]]]], []]],
  [
    [
      'keys',
      [
        [
          'list',
          [
            'list',
            [
              [0, 1],
              [0, 1],
            ],
          ],
        ],
      ],
      [],
    ],
  ],
  [['other']],
])('a patch that does not fit is refused: %j', (one) => {
  expect(() => patchedState({ version: 1, data: { list: [1] } }, { changes: [one as any] })).toThrow(
    TypeError,
  )
})
