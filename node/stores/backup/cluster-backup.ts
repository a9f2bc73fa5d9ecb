// Backs up all trusted members of a running cluster over the cluster's own transport.
import { Fault } from '../../../runtime/faults/fault.ts'
import { withCut } from './cut.ts'
import { writeBackup } from './write-backup.ts'
import type { BackupOptions, BackupSource } from './write-backup.ts'
import type { BackupSummary } from './manifest.ts'
import type { ControlClient } from '../../cluster/recovery/control-protocol.ts'
import type { CutDeps, CutMember, CutPart } from './cut.ts'
import type { DialTarget } from '../../../runtime/contracts/transport.ts'
import type { Placement } from './placement.ts'

export interface ClusterBackupSummary extends BackupSummary {
  /** Untrusted members, and voters that are down. */
  readonly skipped: readonly string[]
}

/**
 * @param entry any running member
 * @throws {Fault} `backup-incomplete` `backup-failed` `peer-unreachable` `council-unreachable` `folder-occupied` `disk-failed`
 */
export async function backUpCluster(
  control: ControlClient,
  entry: DialTarget,
  options: BackupOptions & { readonly allowPartial?: boolean },
): Promise<ClusterBackupSummary> {
  const deps: CutDeps = {
    ...options,
    placement: async () => (await control.json(entry, { type: 'placement' })) as Placement,
    request: (member, request) => control.json(member, request).catch(failureOf(member)),
  }
  return await withCut(deps, async (parts, { missing, others }) => {
    const sources = parts.map((part) => remoteSource(control, part))
    return { ...(await writeBackup(sources, options, { missing })), skipped: others }
  })
}

function remoteSource(control: ControlClient, { member, kind, id, files, leftOut }: CutPart): BackupSource {
  const read = (path: string, offset: number): Promise<Uint8Array> => {
    const request = (): Promise<Uint8Array> =>
      control.bytes(member, { type: 'backup-read', id, path, offset })
    // One retry, so that a single broken connection does not end a long transfer.
    return request().catch(request).catch(failureOf(member))
  }
  return { node: member.name, kind, snapshot: { files, leftOut, read } }
}

function failureOf({ name }: CutMember): (cause: unknown) => never {
  return (cause) => {
    throw new Fault('backup-failed', `Cannot back up node "${name}": ${(cause as Error).message}`, {
      hint: 'Check that the node is up and reachable, then retry with an empty folder.',
      cause,
    })
  }
}
