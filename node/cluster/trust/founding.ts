// The one-time permit to bootstrap a cluster, which `cluster init` issues and the first start consumes.
import { dirname } from 'node:path'
import { exists } from '../../platform/file-exists.ts'
import { textBytes } from './tlv.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { TrustFolder } from './trust-folder.ts'

/** Marks a trust folder that needs the permit. Version 0.1.0 wrote neither. */
const markerName = 'founding'

/** The permit lies beside the trust folder, so that no backup of the keys contains it. */
function permitPath({ path }: TrustFolder): string {
  return `${path}.first-start`
}

export async function permitFounding(folder: TrustFolder, disk: DurableDisk): Promise<void> {
  if (!(await exists(disk, permitPath(folder)))) {
    const file = await disk.open(permitPath(folder), 'create')
    await file.close()
    await disk.syncFolder(dirname(folder.path))
  }
  await requirePermit(folder)
}

/** A founder made by version 0.1.0 may bootstrap unless it has admitted a node. */
export async function mayFound(folder: TrustFolder, disk: DurableDisk): Promise<boolean> {
  if ((await folder.read(markerName)) !== undefined) return await exists(disk, permitPath(folder))
  const tokens = await folder.names('tokens')
  return !tokens.some((name) => name.endsWith('.spent'))
}

/** Call once the council log exists. */
export async function endFounding(folder: TrustFolder, disk: DurableDisk): Promise<void> {
  await requirePermit(folder)
  if (await exists(disk, permitPath(folder))) await disk.remove(permitPath(folder))
}

async function requirePermit(folder: TrustFolder): Promise<void> {
  if ((await folder.read(markerName)) === undefined)
    await folder.write(markerName, textBytes('troupe founding 1\n'))
}
