// Backs up the data folder of a service, and restores it into a new one.
import { cpSync } from 'node:fs'
import { restoreNode } from '../../../node/stores/backup/restore.ts'
import { backUpNode } from '../../../node/stores/backup/write-backup.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { project } from './fixtures.ts'

export async function restoredCopy(original) {
  const { path } = project()
  const backup = path('backup')
  const made = await backUpNode({ journal: `${original}/journal` }, { backup, clock: new SystemClock() })
  const restored = await restoreNode({ backup, journal: path('data/journal') })
  cpSync(`${original}/apps/identity/cluster.key`, path('data/apps/identity/cluster.key'))
  return { data: path('data'), made, restored }
}
