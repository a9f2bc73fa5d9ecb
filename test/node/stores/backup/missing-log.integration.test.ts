// Both kinds of backup notice that a log file is missing.
import * as fs from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { headKey } from '../../../../node/journal/index/keys.ts'
import { openLevelTable } from '../../../../node/journal/index/level-table.ts'
import { segmentName } from '../../../../node/journal/log/layout.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { backUpNode } from '../../../../node/stores/backup/write-backup.ts'
import { runCli } from '../../../support/serve.ts'
import { openSite } from './site.ts'

/** Bob is in the first file, and Ada in the last. */
async function loseFile(missing: number, files: 1 | 2) {
  const site = openSite()
  const first = await site.serve()
  await first.note('bob', 'first')
  if (files === 2) await first.node.journalUpkeep.log.rotate()
  const wholeAt = await first.save('last')
  await first.stop()
  const journal = join(first.data, 'journal')
  fs.rmSync(join(journal, 'log', segmentName(missing)))
  return { site, data: first.data, journal, wholeAt }
}

test.each([
  [1, 1],
  [1, 2],
  [2, 2],
] as const)(
  'without file %i of %i, a full backup fails and the next cut is whole',
  async (missing, files) => {
    const { site, data, journal } = await loseFile(missing, files)
    const backUp = () =>
      backUpNode({ journal, cluster: undefined }, { backup: site.newPath(), clock: new SystemClock() })
    await expect(backUp()).rejects.toMatchObject({ code: 'backup-damaged' })

    const second = await site.serve(data)
    await second.backup.cut()
    expect(second.problems()).toEqual([])
    expect(await site.restoredNotes()).toEqual({ ada: 'last', bob: 'first' })
    expect(await (await second.fetch('/metrics')).text()).toMatch(/^troupe_journal_repairs_total 1$/m)
    await second.stop()
    await backUp()
  },
)

test('a file that cannot be repaired is reported by the service and by a restore', async () => {
  const { site, data, journal, wholeAt } = await loseFile(1, 2)
  const table = await openLevelTable(join(journal, 'index'))
  await table.write([[headKey('account/bob'), Buffer.from('damaged')]])
  await table.close()

  const second = await site.serve(data)
  await second.note('ada', 'later')
  await second.backup.cut()
  expect(second.backup.status.problems).toMatchObject([
    { kind: 'damaged', message: expect.stringContaining(segmentName(1)) },
  ])
  expect(await runCli(['doctor', '--data', data])).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(segmentName(1)),
  })
  await expect(site.restore({ check: true })).rejects.toThrow(segmentName(1))
  expect(await site.restoredNotes(wholeAt)).toEqual({ ada: 'last', bob: 'first' })
})
