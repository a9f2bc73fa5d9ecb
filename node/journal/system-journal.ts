// Opens a journal on the real file system with a LevelDB index.
import { openJournal } from './open-journal.ts'
import { openCheckedTable } from './index/checked-table.ts'
import { raiseFormat, readIdSecret } from './log/identity-file.ts'
import { requireFinishedImport } from './import-export/unfinished-import.ts'
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { SystemDurableDisk } from '../platform/system/system-durable-disk.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { DiskJournal } from './disk-journal.ts'
import { TipMark } from './maintenance/tip-mark.ts'

/** Cluster name stored by a standalone node. */
export const noCluster = 'alone'

interface JournalOwner {
  readonly name: string
  readonly clock: Clock
  readonly isAlone?: boolean
  readonly progress?: ((done: number, all: number) => void) | undefined
}

/** A file system gives the inode of a deleted folder to the next one, so the time of creation counts too. */
export function folderIdOf(path: string): number {
  const { ino, birthtimeNs } = statSync(path, { bigint: true })
  return Number(BigInt.asUintN(32, ino ^ birthtimeNs))
}

/** @throws {Fault} `folder-occupied` and those of `openJournal` */
export async function openSystemJournal(folder: string, node: JournalOwner): Promise<DiskJournal> {
  const disk = new SystemDurableDisk()
  const path = resolve(folder)
  let id: number | undefined
  const folderId = (): number => (id ??= folderIdOf(path))
  const tipMark = new TipMark({ disk, folder: path, clock: node.clock, folderId })
  const journal = await openJournal({
    tipMark,
    disk,
    table: openCheckedTable,
    folder: path,
    identity: { cluster: noCluster, node: node.name },
    clock: node.clock,
    progress: node.progress,
  })
  // Checked under the folder's lock, so that no import can begin in between.
  await requireFinishedImport(disk, resolve(folder)).catch(async (fault: unknown) => {
    await journal.close()
    throw fault
  })
  if (node.isAlone === true) journal.onTip(() => tipMark.reached(journal.tip - 1))
  return journal
}

/**
 * A node without a cluster writes the newest formats, and has no council that stops an earlier release. So call this
 * before it writes anything.
 * @returns whether the journal has records that an earlier release wrote with other defaults
 * @throws {Fault} `disk-failed`
 */
export async function upgradeLoneJournal(
  journal: DiskJournal,
  name: string,
  idSecret: string,
): Promise<boolean> {
  const identity = { cluster: noCluster, node: name }
  return (await raiseFormat(new SystemDurableDisk(), journal.folder, identity, idSecret)) && journal.tip > 1
}

export function storedIdSecret({ folder }: DiskJournal): Promise<string | undefined> {
  return readIdSecret(new SystemDurableDisk(), folder)
}
