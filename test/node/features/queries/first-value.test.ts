// A condition that cannot fit its field is refused, even if its empty result was cached before the field had a value.
import { expect, test } from 'vitest'
import { defineEntity, startNode } from '../../../../index.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'

const note = defineEntity('note', {
  state: () => ({ value: null }),
  index: ({ value }) => ({ value }),
  on: { set: ({ state }, value) => void (state.value = value) },
})

const misfits = [
  ['holds lists', 'x', ['y']],
  ['needs a list', { contains: 'x' }, 'y'],
  ['holds dates', { gt: '2020' }, new Date(0)],
]

test.each(misfits.flatMap((misfit) => ['first', 'second'].map((key) => [...misfit, key])))(
  '%s: %j after %j is written to the %s entity',
  async (problem, condition, value, key) => {
    await using node = await startNode({ journal: temporaryFolder(), threads: 0 })
    const query = () => node.query(note, { where: { value: condition }, timeoutMs: 60_000 })
    await node.entity(note, 'first').ask('set', undefined)
    for (const _ of [1, 2]) expect((await query()).rows).toEqual([])
    await node.entity(note, key).ask('set', value)
    await expect(query()).rejects.toThrow(problem)
  },
)
