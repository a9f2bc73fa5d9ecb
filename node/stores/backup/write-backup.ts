// Writes snapshots of node folders to a backup folder.
import { basename, join, resolve } from 'node:path'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import {
  appFile,
  appFolderFile,
  backupFormat,
  folderKinds,
  headerFiles,
  manifestBytesMax,
  manifestName,
  pathInBackup,
  summarize,
} from './manifest.ts'
import { filesChanged, openSnapshot } from './file-snapshot.ts'
import { readIdentity } from '../../journal/log/identity-file.ts'
import { peekCheckpoint } from '../../journal/index/peek-checkpoint.ts'
import { requireEmpty, writeDurably } from './durable-copy.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import { checkLogs } from './check-log.ts'
import { rm } from 'node:fs/promises'
import { pause } from '../../../runtime/time/pause.ts'
import type { BackupFile, BackupSummary, FolderKind, Manifest } from './manifest.ts'
import type { SealedKey } from './identity-key.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { FileSnapshot, NodeFolders, SnapshotFile } from './file-snapshot.ts'

/** Attempts, a second apart, to back up a node while its apps do not change their files. */
const nodeBackupAttemptsMax = 30

export interface BackupSource {
  readonly node: string
  readonly kind: FolderKind
  readonly snapshot: FileSnapshot
  /** The index's position before the snapshot was taken. Only this shows that a log has lost its end. */
  readonly indexedUpTo?: number | undefined
}

export interface BackupOptions {
  readonly backup: string
  readonly clock: Clock
  readonly skipsAppFolders?: boolean
  readonly identityKey?: SealedKey | undefined
  /** Runs before anything is written. Returns false to leave the key out, and throws to refuse the backup. */
  readonly verifyKey?: ((sources: readonly BackupSource[]) => Promise<boolean>) | undefined
  readonly signal?: AbortSignal | undefined
}

/**
 * Backs up a running or stopped node on this machine.
 * @throws {Fault} `backup-failed` `folder-occupied` `disk-failed` `command-cancelled`
 */
export async function backUpNode(folders: NodeFolders, options: BackupOptions): Promise<BackupSummary> {
  await requireEmpty(options.backup)
  for (let attempt = 1; ; attempt++) {
    try {
      return await attemptBackup(folders, options)
    } catch (error) {
      if (!Fault.is(error) || error.details?.['isChanging'] !== true || attempt === nodeBackupAttemptsMax)
        throw error
    }
    await rm(join(options.backup, 'nodes'), { recursive: true, force: true })
    await pause(options.clock, 1_000)
  }
}

async function attemptBackup(folders: NodeFolders, options: BackupOptions): Promise<BackupSummary> {
  const identity =
    folders.journal === undefined ? undefined : await readIdentity(new SystemDurableDisk(), folders.journal)
  const node = identity?.node ?? basename(resolve(folders.cluster ?? ''))
  const sources: BackupSource[] = []
  await using resources = new AsyncDisposableStack()
  for (const kind of folderKinds) {
    const folder = folders[kind]
    if (folder === undefined) continue
    const checkpoint =
      kind === 'journal' ? await peekCheckpoint(new SystemDurableDisk(), join(folder, 'index')) : undefined
    const snapshot = await openSnapshot(folder, kind, kind === 'journal' && options.skipsAppFolders !== true)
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
    if (!(await snapshot.isConsistent())) throw filesChanged(folder)
    sources.push({ node, kind, snapshot, indexedUpTo: checkpoint?.position })
  }
  return await writeBackup(sources, options)
}

/** Writes the manifest last, so that an interrupted backup cannot be restored. */
export async function writeBackup(
  sources: readonly BackupSource[],
  options: BackupOptions,
  { missing = [] }: Pick<Manifest, 'missing'> = {},
): Promise<BackupSummary> {
  const { backup, clock } = options
  const at = new Date(clock.wall()).toISOString()
  await requireEmpty(backup)
  const identityKey = (await options.verifyKey?.(sources)) === false ? undefined : options.identityKey
  // All sources are read concurrently, so that no remote snapshot times out while it waits.
  const copied = await settleAll(sources.map((source) => copy(source, options)))
  const journals = sources.filter(({ kind }) => kind === 'journal')
  await checkLogs(
    backup,
    copied.flat(),
    new Map(journals.map(({ node, indexedUpTo = 0 }) => [node, indexedUpTo])),
  )
  const leftOut = [...new Set(sources.flatMap(({ snapshot }) => snapshot.leftOut ?? []))]
  const manifest: Manifest = {
    troupe: 'backup',
    format: formatOf(copied.flat()),
    at,
    files: copied.flat(),
    identityKey,
    ...(leftOut.length > 0 && { leftOut }),
    ...(missing.length > 0 && { missing }),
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

function formatOf(files: readonly BackupFile[]): number {
  if (files.some(({ path }) => appFolderFile.test(path))) return backupFormat
  return files.some(({ path }) => appFile.test(path)) ? 2 : 1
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
    copied.push({ ...entry, sha256, ...(appFolderFile.test(file.path) && { modifiedMs: file.modifiedMs }) })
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
