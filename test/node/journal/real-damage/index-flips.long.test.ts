// Many flipped bits in the tables of a real index, half of them under a running node.
import { join } from 'node:path'
import { test } from 'vitest'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { stock } from './damaged-folder.ts'
import { expectingNoHarm } from './supervised.ts'

test('no flip changes an answer, or needs an operator', { timeout: 3_600_000 }, async () => {
  const original = join(temporaryFolder(), 'journal')
  await stock(original)
  const expectNoHarm = expectingNoHarm(original)
  for (let flip = 0; flip < Number(process.env['TEST_RUNS'] ?? 1_000); flip++) {
    const seed = `${process.env['TEST_SEED'] ?? 1} ${flip}`
    await expectNoHarm({ kind: 'flip', seed, isRunning: flip % 2 === 1 })
  }
})
