// A lone node crashes, and its log then loses records that the index does not have yet.
import { cpSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { folderIdOf } from '../../../../node/journal/system-journal.ts'
import { SystemDurableDisk } from '../../../../node/platform/system/system-durable-disk.ts'
import { readEndMark } from '../../../../runtime/cluster/council/end-mark.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { page } from '../large-page.ts'
import { filesIn, open } from './damaged-folder.ts'

const copy = (from, to) => cpSync(from, to, { recursive: true, filter: (path) => !/[\\/]lock/i.test(path) })

test('the entities give a fault instead of an earlier state, except in a slow copy of the folder', async () => {
  const [folder, crashed, slowCopy] = [temporaryFolder(), temporaryFolder(), temporaryFolder()]
  const folderId = folderIdOf(folder)
  {
    await using node = await open(folder)
    for (let edit = 1; edit <= 10; edit++) {
      await node.entity(page, 'a').ask('edit', 100)
      if (edit === 5) copy(folder, slowCopy)
    }
    await expect
      .poll(() => readEndMark({ disk: new SystemDurableDisk(), folder }, folderId))
      .toBe(node.runtime.host.durability.journal.tip - 1)
    copy(folder, crashed)
    copy(join(folder, 'synced'), join(slowCopy, 'synced'))
  }

  async function editAfter(damage) {
    for (const name of readdirSync(folder)) rmSync(join(folder, name), { recursive: true })
    copy(crashed, folder)
    damage(join(folder, filesIn(folder, /^log/).at(-1)))
    await using restarted = await open(folder)
    return await restarted.entity(page, 'a').ask('edit', 1)
  }
  expect(await editAfter(() => {})).toBe(11)
  for (const damage of [rmSync, (file) => truncateSync(file, statSync(file).size >> 1)])
    await expect(editAfter(damage)).rejects.toThrow(/damaged|corrupt/)
  // The new folder may get the inode of the deleted one.
  rmSync(folder, { recursive: true })
  copy(slowCopy, folder)
  await using copied = await open(folder)
  expect(await copied.entity(page, 'a').ask('edit', 1)).toBe(6)
})
