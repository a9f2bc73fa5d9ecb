// Tests the LevelDB table against the contract and with damaged files.
import { mkdtemp, readdir, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openLevelTable } from '../../../../node/journal/index/level-table.ts'
import { testTable } from '../../../contracts/table.ts'

testTable(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'table-'))
  let table = await openLevelTable(join(folder, 'index'))
  return {
    table,
    reopen: async () => (table = await openLevelTable(join(folder, 'index'))),
    end: async () => {
      await table.close()
      await rm(folder, { recursive: true })
    },
  }
})

test('damaged or missing files fail with index-damaged', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'table-'))
  const table = await openLevelTable(folder)
  await table.write([[Buffer.from('a'), Buffer.from('1')]])
  await table.close()
  const manifest = (await readdir(folder)).find((name) => name.startsWith('MANIFEST')) ?? ''
  await truncate(join(folder, manifest), 7)
  await expect(openLevelTable(folder)).rejects.toMatchObject({ code: 'index-damaged' })
  await rm(join(folder, manifest))
  await expect(openLevelTable(folder)).rejects.toMatchObject({ code: 'index-damaged' })
  await rm(folder, { recursive: true })
})

test('a locked table or invalid folder fails with index-failed', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'table-'))
  const table = await openLevelTable(folder)
  await expect(openLevelTable(folder)).rejects.toMatchObject({ code: 'index-failed' })
  await table.close()
  await writeFile(join(folder, 'file'), '')
  await expect(openLevelTable(join(folder, 'file'))).rejects.toMatchObject({ code: 'index-failed' })
  await rm(folder, { recursive: true })
})
