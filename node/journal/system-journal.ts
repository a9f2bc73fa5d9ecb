// Opens a journal on the real file system with a LevelDB index.
import { openJournal } from './open-journal.ts'
import { openLevelTable } from './index/level-table.ts'
import { resolve } from 'node:path'
import { SystemDurableDisk } from '../platform/system-durable-disk.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { DiskJournal } from './disk-journal.ts'

/** Cluster name stored by a standalone node. */
export const noCluster = 'alone'

/** @throws {Fault} those of `openJournal` */
export function openSystemJournal(
  folder: string,
  node: {
    readonly name: string
    readonly clock: Clock
    readonly progress?: ((done: number, all: number) => void) | undefined
  },
): Promise<DiskJournal> {
  return openJournal({
    disk: new SystemDurableDisk(),
    table: openLevelTable,
    folder: resolve(folder),
    identity: { cluster: noCluster, node: node.name },
    clock: node.clock,
    progress: node.progress,
  })
}
