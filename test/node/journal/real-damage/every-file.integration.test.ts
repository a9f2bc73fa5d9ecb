// One damaged file in a real journal folder changes no answer, and is repaired without an operator.
import * as fs from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { audit, damages, filesIn, open, stock } from './damaged-folder.ts'
import { expectingNoHarm } from './supervised.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { openLevelTable, LevelTable } from '../../../../node/journal/index/level-table.ts'
import { headKey } from '../../../../node/journal/index/keys.ts'
import { openCheckedTable } from '../../../../node/journal/index/checked-table.ts'

const seed = process.env['TEST_SEED'] ?? '1'

async function stocked() {
  const folder = join(temporaryFolder(), 'journal')
  await stock(folder)
  return folder
}

test.each(Object.keys(damages))('each file of the log and the index: %s', async (kind) => {
  const folder = await stocked()
  const files = filesIn(folder, /^(log|index)\/(?!.*LOG)/)
  expect(files.length).toBeGreaterThan(10)
  const expectNoHarm = expectingNoHarm(folder)
  for (const file of files) await expectNoHarm({ kind, file, seed: `${seed} ${file}` })
})

test('a page that is zeroed while the node runs fails one verification, which rebuilds the index', async () => {
  const folder = await stocked()
  await using node = await open(folder)
  damages.zero(join(folder, filesIn(folder, /^index\/\d+\.ldb/)[0]), { integer: () => 0 })
  expect(await node.journalUpkeep.verify({})).toMatchObject({ damaged: 1 })
  expect(await node.journalUpkeep.verify({})).toMatchObject({ findings: [] })
  expect(await audit(node)).toEqual({ wrong: [], failed: [] })
})

test('the scrub finds an entity that the index lost before it had checksums', async () => {
  const folder = await stocked()
  fs.rmSync(join(folder, 'index/checksums'), { recursive: true })
  const table = await openLevelTable(join(folder, 'index'))
  await table.write([[headKey('account/k7'), undefined]])
  await table.close()
  await using node = await open(folder)
  await node.journalUpkeep.scrubbing.check()
  expect(await audit(node)).toEqual({ wrong: [], failed: [] })
})

test('a damaged index stays while the log has a gap, and only the entities that both lack fail', async () => {
  const folder = await stocked()
  fs.rmSync(join(folder, filesIn(folder, /^log/)[0]))
  const table = await openLevelTable(join(folder, 'index'))
  await table.write([[headKey('account/k7'), undefined]])
  await table.close()
  await using node = await open(folder)
  expect(await audit(node)).toEqual({ wrong: [], failed: [7] })
  expect(node.journalUpkeep.scrubbing.damaged()).toHaveLength(1)
})

test('a write that reached only the checksums is no damage', async () => {
  const folder = join(temporaryFolder(), 'index')
  const [key, before, after] = [1, 2, 3].map((byte) => Buffer.of(byte))
  const first = await openCheckedTable(folder)
  await first.write([[key, before]])
  const { write } = LevelTable.prototype
  using spy = vi.spyOn(LevelTable.prototype, 'write')
  spy.mockImplementationOnce(write).mockRejectedValueOnce(new Error('full'))
  await expect(first.write([[key, after]])).rejects.toThrow('full')
  await first.close()
  const second = await openCheckedTable(folder)
  expect([...(await second.get(key))]).toEqual([...before])
  await second.close()
})
