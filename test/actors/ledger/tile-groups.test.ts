// A tree with grouped tiles gives the roots and proofs of one that lists every tile.
import { expect, test } from 'vitest'
import { groupSize, tileSize } from '../../../actors/ledger/tile.ts'
import { Tree } from '../../../actors/ledger/tree.ts'
import { rootOfLeaves, hasher } from '../../../actors/ledger/crypto.ts'
import { rootOf } from '../../../actors/ledger/verify/merkle.ts'

const tiles = Array.from({ length: 7 }, (_, tile) =>
  Array.from({ length: tileSize }, (__, leaf) => `${tile} ${leaf}`),
)
const roots = tiles.map(rootOfLeaves)
const tileRoots = Array.from({ length: 3 * tileSize + 5 }, (_, tile) => roots[tile % 7])
const groups = [0, 1, 2].map((group) => tileRoots.slice(group * tileSize, (group + 1) * tileSize))
const groupRoots = groups.map((group) => rootOf(hasher, group))
const stored = new Map([
  ...tiles.map((lines, at) => [roots[at], lines]),
  ...groups.map((lines, at) => [groupRoots[at], lines]),
])
const load = async (root) => stored.get(root).join('\n')
const contents = { groupRoots, tileRoots: tileRoots.slice(3 * tileSize), tail: ['a', 'b', 'c'] }

test('roots and proofs are those of the flat tree', async () => {
  const [flat, grouped] = [new Tree({ tileRoots, tail: contents.tail }, load), new Tree(contents, load)]
  const builder = [...tileRoots, rootOfLeaves(contents.tail)]
  expect(await grouped.root()).toBe(rootOf(hasher, builder))
  for (const size of [1, 700, groupSize - 1, groupSize, groupSize + 513, 3 * groupSize + 1, flat.size]) {
    const facts = (tree) =>
      Promise.all([
        tree.root(size),
        tree.leaves(size - 1, size),
        tree.inclusionProof(size >> 1, size),
        tree.consistencyProof(size, tree.size),
      ])
    expect(await facts(grouped)).toEqual(await facts(flat))
  }
})

test('the newest root loads nothing, and an edited group is refused', async () => {
  const edited = new Tree(contents, async () => groups[1].join('\n'))
  expect(await edited.root()).toBe(await new Tree(contents, load).root())
  await expect(edited.root(tileSize)).rejects.toMatchObject({ code: 'ledger-damaged' })
})
