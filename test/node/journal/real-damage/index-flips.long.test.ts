// Many flipped bits in the tables of a real index, half of them under a running node.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { afterDamage, damages, filesIn, stock, unharmed } from './damaged-folder.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'

test('no flip changes an answer', { timeout: 3_600_000 }, async () => {
  const folder = join(temporaryFolder(), 'journal')
  await stock(folder)
  for (let flip = 0; flip < Number(process.env['TEST_RUNS'] ?? 1_000); flip++) {
    const random = seededRandom(`${process.env['TEST_SEED'] ?? 1} ${flip}`)
    const damage = (copy) => {
      const tables = filesIn(copy, /\.ldb$/)
      damages.flip(join(copy, tables[random.integer(tables.length)]), random)
    }
    expect.soft(await afterDamage(folder, damage, flip % 2 === 1), `flip ${flip}`).toEqual(unharmed)
  }
})
