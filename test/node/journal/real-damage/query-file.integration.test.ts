// One damaged spot in the file of the query indexes is gone after a check.
import * as fs from 'node:fs'
import { join } from 'node:path'
import { defineEntity } from 'troupe'
import { expect, test } from 'vitest'
import { damages, open } from './damaged-folder.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'

const card = defineEntity('card', {
  state: () => ({ title: '', rank: 0, tags: [] }),
  index: (state) => ({ ...state }),
  indexVersion: 1,
  on: { set: ({ state }, fields) => void Object.assign(state, fields) },
})

const queries = [{}, { where: { rank: { gte: 100 } } }, { where: { tags: { contains: 'even' } } }]
const answersOf = (node) =>
  Array.fromAsync(
    queries,
    async (query) => (await node.query(card, { ...query, limit: 500, timeoutMs: 60_000 })).rows,
  )

test('queries give their earlier results', async () => {
  const folder = join(temporaryFolder(), 'journal')
  const first = await open(folder)
  await Promise.all(
    Array.from({ length: 300 }, (_, rank) =>
      first
        .entity(card, `k${rank}`)
        .ask('set', { title: `Card number ${rank}`, rank, tags: [rank % 2 === 0 ? 'even' : 'odd'] }),
    ),
  )
  const expected = await answersOf(first)
  await first.stop()
  const file = join(folder, 'queries.sqlite')
  const original = fs.readFileSync(file)
  const kinds = [
    'zero',
    'truncate',
    'remove',
    ...Array.from({ length: Number(process.env['TEST_RUNS'] ?? 12) }, () => 'flip'),
  ]
  for (const [round, kind] of kinds.entries()) {
    fs.writeFileSync(file, original)
    damages[kind](file, seededRandom(`${process.env['TEST_SEED'] ?? 1} ${round}`))
    await using node = await open(folder)
    await answersOf(node).catch(() => undefined)
    await node.queries.check(() => {})
    expect(await answersOf(node), `${kind} in round ${round}`).toEqual(expected)
  }
})
