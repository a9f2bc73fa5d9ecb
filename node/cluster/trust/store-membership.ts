// Marks the folder of an untrusted node that has joined a PostgreSQL cluster.
import { dirname } from 'node:path'
import { exists } from '../../platform/file-exists.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'

/** The marker lies beside the trust folder, because a node must know before it has the passphrase. */
function markerPath(trustPath: string): string {
  return `${trustPath}.store`
}

export async function markStoreMember(trustPath: string, disk: DurableDisk): Promise<void> {
  if (await isStoreMember(trustPath, disk)) return
  const file = await disk.open(markerPath(trustPath), 'create')
  await file.close()
  await disk.syncFolder(dirname(trustPath))
}

export function isStoreMember(trustPath: string, disk: DurableDisk): Promise<boolean> {
  return exists(disk, markerPath(trustPath))
}
