// Runs the apps' `erase` hooks for the erasures that a restore has repeated in the journal.
import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../runtime/faults/fault.ts'
import { retryOn } from '../../../runtime/messaging/retry.ts'
import { backupNewer, pendingErasuresName } from '../../stores/backup/manifest.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import type { Node } from '../../node.ts'

/** The time of the restored cut, so that a node that starts later does not erase what was written since. */
const finishedSetting = 'service.erasures-finished'

/** Must end before the first request and the first cut. @throws {Fault} `erase-incomplete` `backup-newer` */
export async function finishErasures({ journalUpkeep, cluster, apps, runtime }: Node): Promise<void> {
  if (journalUpkeep?.folder === undefined) return
  const file = join(journalUpkeep.folder, pendingErasuresName)
  if (!existsSync(file)) return
  const { format, at, erased } = JSON.parse(await readFile(file, 'utf8')) as {
    format: number
    at: string
    erased: string[]
  }
  if (format > 1) throw backupNewer(format, 1)
  const retry = (work: () => Promise<unknown>): Promise<unknown> => retryOn(runtime.host.clock, work, {})
  for (const path of new Set(erased)) {
    await retry(async () => {
      await cluster?.councilClient.council.read()
      if (cluster?.settings.get(finishedSetting) !== at) await apps.eraseCopies(path, true)
    }).catch((cause: unknown) => {
      throw new Fault(
        'erase-incomplete',
        `Cannot erase the restored copies of "${path}": ${(cause as Error).message}`,
        {
          hint: `Fix the cause and start again. To start with these copies, delete ${file}.`,
          cause,
        },
      )
    })
  }
  await retry(async () => await cluster?.settings.set(finishedSetting, at))
  await rm(file)
  await new SystemDurableDisk().syncFolder(journalUpkeep.folder)
}
