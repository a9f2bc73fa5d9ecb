// A lone node crashes, and its log then loses records that the index does not have yet.
import { cpSync, rmSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SystemDurableDisk } from '../../../../node/platform/system/system-durable-disk.ts'
import { readEndMark } from '../../../../runtime/cluster/council/end-mark.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { page } from '../large-page.ts'
import { filesIn, open } from './damaged-folder.ts'

test('the entities give a fault instead of an earlier state', async () => {
  const folder = temporaryFolder()
  await using node = await open(folder)
  for (let edit = 0; edit < 10; edit++) await node.entity(page, 'a').ask('edit', 100)
  await expect
    .poll(() => readEndMark({ disk: new SystemDurableDisk(), folder }, 0))
    .toBe(node.runtime.host.durability.journal.tip - 1)

  async function editAfter(damage) {
    const copy = temporaryFolder()
    cpSync(folder, copy, { recursive: true, filter: (path) => !/[\\/]lock/i.test(path) })
    damage(join(copy, filesIn(copy, /^log/).at(-1)))
    await using restarted = await open(copy)
    return await restarted.entity(page, 'a').ask('edit', 1)
  }
  expect(await editAfter(() => {})).toBe(11)
  for (const damage of [rmSync, (file) => truncateSync(file, statSync(file).size >> 1)])
    await expect(editAfter(damage)).rejects.toThrow(/damaged|corrupt/)
})
