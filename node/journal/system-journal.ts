// Opens a journal on the real file system with a LevelDB index.
import { oldestFormatLevel } from '../../runtime/contracts/format-level.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { openJournal } from './open-journal.ts'
import { openCheckedTable } from './index/checked-table.ts'
import { raiseFormat, readIdSecret, readLoneLevel } from './log/identity-file.ts'
import { requireFinishedImport } from './import-export/unfinished-import.ts'
import { existsSync, statSync } from 'node:fs'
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

/**
 * The level at which a command that changes nothing uses a lone node's journal, so that the release that runs there can
 * still open it. Undefined for a new journal. Call it before the journal is opened.
 * @throws {Fault} `cluster-unfinalized` if this release cannot run at that level
 */
export async function keptFormatLevel(folder: string): Promise<number | undefined> {
  if (!existsSync(resolve(folder, 'identity.json'))) return undefined
  const level = (await readLoneLevel(new SystemDurableDisk(), resolve(folder))) ?? oldestFormatLevel
  if (level >= oldestFormatLevel) return level
  throw new Fault(
    'cluster-unfinalized',
    `Cannot read ${folder} without upgrading it: it has format level ${level}, and this release needs ${oldestFormatLevel}`,
    {
      hint: 'Use the release that runs there, or upgrade the folder with "troupe serve". That release cannot open it afterwards.',
    },
  )
}

export function storedIdSecret({ folder }: DiskJournal): Promise<string | undefined> {
  return readIdSecret(new SystemDurableDisk(), folder)
}
