// The check of LevelDB's table files, on files that LevelDB has written.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SystemDurableDisk } from '../../../../node/platform/system/system-durable-disk.ts'
import { checkLevelFiles } from '../../../../node/journal/index/level-blocks.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { filesIn, open, stock } from './damaged-folder.ts'

test('finds a flip in any block or in the footer, and leaves an intact index alone', async () => {
  const folder = temporaryFolder()
  await stock(folder)
  const file = join(folder, filesIn(folder, /^index\/\d+\.ldb$/)[0])
  const bytes = readFileSync(file)
  for (let at = bytes.length - 45; at >= 0; at -= at > bytes.length - 60 ? 1 : 97) {
    writeFileSync(file, bytes.with(at, bytes[at] ^ (1 << (at % 8))))
    const files = await Array.fromAsync(checkLevelFiles(new SystemDurableDisk(), join(folder, 'index')))
    expect(files.filter(({ isDamaged }) => isDamaged)).toMatchObject([{ path: file }])
  }
  writeFileSync(file, bytes)
  await using node = await open(folder)
  await node.journalUpkeep.scrubbing.check()
  expect(node.journalUpkeep.scrubbing.rebuilds()).toBe(0)
})
