// Brings an erasure into the continuous backup when no service is backing the data up, as on a stopped service's folder.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { Mutex } from '../../../../runtime/base/mutex.ts'
import { SystemDisk } from '../../../platform/system/system-disk.ts'
import { passphraseFrom } from '../../../cluster/trust/passphrase.ts'
import { SystemPathGuard } from '../../../cluster/trust/path-guard.ts'
import { ArchiveAccess } from './archive-access.ts'
import { backupFailed } from './archive.ts'
import { BackupLink } from './backup-link.ts'
import { Lineage } from './lineage.ts'
import { objectStore } from './object-store.ts'
import { Writer } from './writer.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { BackupLocation } from './backup-link.ts'

export interface ErasingNode {
  readonly name: string
  readonly journalFolder: string
  readonly clock: Clock
  readonly cluster: Cluster | undefined
}

const recording = new Mutex()

/**
 * Data of version 0.3.0 has no token yet, and shows by its log files that it continues the backup. An erasure rewrites
 * these files, so the data must get its token first.
 * @throws {Fault} those of the backup; nothing is erased then
 */
export async function prepareOfflineErasure(node: ErasingNode): Promise<void> {
  const link = new BackupLink(node.journalFolder)
  const location = await link.location()
  if (location === undefined || (await new Lineage(link, node.cluster).tokens()).length > 0) return
  await recording.run(() => upload(node, link, location))
}

/**
 * Notes the path in the journal folder, and records it in the backup that the folder was last served with. If that fails,
 * or if the folder is a copy, the path is recorded when this data next writes to a backup.
 * @throws {Fault} `erase-incomplete`
 */
export async function recordOfflineErasure(node: ErasingNode, path: string): Promise<void> {
  const link = new BackupLink(node.journalFolder)
  if (!link.exists) return
  await recording.run(async () => {
    await link.saveErasures([...new Set([...(await link.erasures()), path])])
    const location = await link.location()
    if (location === undefined) return
    await upload(node, link, location).catch((cause: unknown) => {
      throw new Fault(
        'erase-incomplete',
        `Cannot record the erasure of "${path}" in the backup: ${(cause as Error).message}`,
        {
          hint: `The actor is erased, but a restore brings it back until this node has run with --backup again. If that backup is no longer used, delete ${link.locationFile}.`,
          cause,
        },
      )
    })
  })
}

/** Records the paths that are noted in the folder, and removes each once it is recorded. */
export async function flushErasures(
  link: BackupLink,
  record: (path: string) => Promise<unknown>,
): Promise<void> {
  const paths = await link.erasures()
  for (const [index, path] of paths.entries()) {
    await record(path)
    await link.saveErasures(paths.slice(index + 1))
  }
}

export function readPassphrase(passphraseFile: string): Promise<string> {
  return passphraseFrom({ passphraseFile }, new SystemDisk(), new SystemPathGuard())
}

async function upload(
  { name, clock, cluster }: ErasingNode,
  link: BackupLink,
  location: BackupLocation,
): Promise<void> {
  const passphrase = await readPassphrase(location.passphraseFile)
  const access = new ArchiveAccess({ store: objectStore(location.to), link, location, passphrase })
  const holder = await link.newHolder(name)
  const { holder: last = holder } = await (await access.open()).latest()
  // An erasure must not make a restored copy the writer.
  if (last.folder !== holder.folder)
    throw backupFailed(
      'this folder is not its last writer',
      `Start the service. If this data does not belong to that backup, delete ${link.locationFile}.`,
    )
  const writer = new Writer({ access, holder, clock, lineage: new Lineage(link, cluster) })
  await writer.hold()
  await flushErasures(link, (path) => writer.recordErasure(path))
  await writer.release()
}
