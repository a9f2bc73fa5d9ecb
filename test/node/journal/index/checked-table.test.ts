// An index that an earlier release has written meanwhile is outdated, and not damaged.
import { mkdtempDisposableSync, utimesSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openCheckedTable } from '../../../../node/journal/index/checked-table.ts'
import { openLevelTable } from '../../../../node/journal/index/level-table.ts'

test.for([true, undefined])('a value without its checksum is outdated: %s', async (isOutdated) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-index-'))
  const key = Uint8Array.of(1)
  for (const [value, open] of [openCheckedTable, openLevelTable].entries()) {
    const table = await open(folder.path, () => Promise.resolve())
    await table.write([[key, Uint8Array.of(value)]])
    await table.close()
  }
  // The database that was opened first.
  utimesSync(join(folder.path, isOutdated ? 'checksums/CURRENT' : 'CURRENT'), 1, 1)
  const table = await openCheckedTable(folder.path)
  const fault = await table.get(key).catch((error) => error)
  await table.close()
  expect([fault.code, fault.details?.isOutdated]).toEqual(['index-damaged', isOutdated])
})
