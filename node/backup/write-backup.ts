// Writes snapshots of node folders to a backup folder.
import { basename, join, resolve } from 'node:path'
import { escapeText } from '../../runtime/escape.ts'
import { Fault } from '../../runtime/fault.ts'
import {
  appFile,
  backupFormat,
  folderKinds,
  headerFiles,
  manifestBytesMax,
  manifestName,
  pathInBackup,
  summarize,
} from './manifest.ts'
import { openSnapshot } from './file-snapshot.ts'
import { readIdentity } from '../journal/log/identity-file.ts'
import { requireEmpty, writeDurably } from './durable-copy.ts'
import { SystemDurableDisk } from '../platform/system/system-durable-disk.ts'
import { checkLogs } from './check-log.ts'
import type { BackupFile, BackupSummary, FolderKind, Manifest } from './manifest.ts'
import type { SealedKey } from './identity-key.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { FileSnapshot, NodeFolders, SnapshotFile } from './file-snapshot.ts'

export interface BackupSource {
  readonly node: string
  readonly kind: FolderKind
  readonly snapshot: FileSnapshot
}

export interface BackupOptions {
  readonly backup: string
  readonly clock: Clock
  readonly identityKey?: SealedKey | undefined
  /** Runs before anything is written, and throws to refuse the backup. */
  readonly verify?: ((sources: readonly BackupSource[]) => Promise<void>) | undefined
  readonly signal?: AbortSignal | undefined
}

/**
 * Backs up a running or stopped node on this machine.
 * @throws {Fault} `backup-failed` `folder-occupied` `disk-failed` `command-cancelled`
 */
export async function backUpNode(folders: NodeFolders, options: BackupOptions): Promise<BackupSummary> {
  const identity =
    folders.journal === undefined ? undefined : await readIdentity(new SystemDurableDisk(), folders.journal)
  const node = identity?.node ?? basename(resolve(folders.cluster ?? ''))
  const sources: BackupSource[] = []
  await using resources = new AsyncDisposableStack()
  for (const kind of folderKinds) {
    const folder = folders[kind]
    if (folder === undefined) continue
    const snapshot = await openSnapshot(folder, kind)
    resources.defer(() => snapshot.close())
    if (!snapshot.files.some(({ path }) => path === headerFiles[kind])) {
      throw new Fault(
        'backup-failed',
        `Cannot back up "${escapeText(folder, 300)}": it is not a ${kind} folder`,
        {
          hint: `Name the folder that the node was given with --${kind}.`,
        },
      )
    }
    sources.push({ node, kind, snapshot })
  }
  return await writeBackup(sources, options)
}

/** Writes the manifest last, so that an interrupted backup cannot be restored. */
export async function writeBackup(
  sources: readonly BackupSource[],
  options: BackupOptions,
  { missing = [], unpaused = [] }: Pick<Manifest, 'missing' | 'unpaused'> = {},
): Promise<BackupSummary> {
  const { backup, clock, identityKey } = options
  const at = new Date(clock.wall()).toISOString()
  await requireEmpty(backup)
  await options.verify?.(sources)
  // All sources are read concurrently, so that no remote snapshot times out while it waits.
  const copied = await settleAll(sources.map((source) => copy(source, options)))
  await checkLogs(backup, copied.flat())
  const manifest: Manifest = {
    troupe: 'backup',
    format: copied.flat().some(({ path }) => appFile.test(path)) ? backupFormat : 1,
    at,
    files: copied.flat(),
    identityKey,
    ...(missing.length > 0 && { missing }),
    ...(unpaused.length > 0 && { unpaused }),
  }
  const bytes = Buffer.from(`${JSON.stringify(manifest, undefined, 1)}\n`)
  if (bytes.length > manifestBytesMax) {
    throw new Fault(
      'backup-failed',
      `Cannot back up ${manifest.files.length} files: their manifest is too large`,
      {
        hint: 'Stop the node and copy its journal folder.',
      },
    )
  }
  await writeDurably(join(backup, manifestName), [bytes])
  return summarize(manifest)
}

/** Like `Promise.all`, but leaves no task running when it rejects. */
export async function settleAll<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(tasks)
  return await Promise.all(tasks)
}

async function copy(
  { node, kind, snapshot }: BackupSource,
  { backup, signal }: BackupOptions,
): Promise<BackupFile[]> {
  const copied: BackupFile[] = []
  for (const file of snapshot.files) {
    const entry = { node, kind, path: file.path, bytes: file.bytes }
    const sha256 = await writeDurably(pathInBackup(backup, entry), chunksOf(snapshot, file), signal)
    copied.push({ ...entry, sha256 })
  }
  return copied
}

export async function* chunksOf(
  snapshot: FileSnapshot,
  { path, bytes }: SnapshotFile,
): AsyncGenerator<Uint8Array> {
  for (let offset = 0; offset < bytes;) {
    const chunk = await snapshot.read(path, offset)
    offset += chunk.length
    yield chunk
  }
}
