// Verifies a backup and restores one node's folders from it.
import { createHash } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { codeOf, systemDiskFault } from '../../platform/disk-errors.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { backupChunkBytesMax } from './file-snapshot.ts'
import {
  appFolderFile,
  backupDamaged,
  backupMarkerName,
  folderKinds,
  headerFiles,
  journalBackupMarkerName,
  pathInBackup,
  pendingErasuresName,
  readManifest,
  restoredMarkerName,
  summarize,
} from './manifest.ts'
import { byteCounter, requireEmpty, writeDurably } from './durable-copy.ts'
import { includesKey, unsealKey } from './identity-key.ts'
import { BackupLink } from './continuous/backup-link.ts'
import { checkLogs, gapsInLogs } from './check-log.ts'
import { restoredMarkerBytes } from './restored-marker.ts'
import { setModified } from './app-folders.ts'
import type { ByteProgress } from './durable-copy.ts'
import type { BackupSummary, Contents } from './manifest.ts'
import type { NodeFolders } from './file-snapshot.ts'

type BackupFile = Contents['files'][number]

export interface RestoreOptions extends NodeFolders {
  readonly backup: string
  /** Required if the backup has several nodes. */
  readonly node?: string | undefined
  /** All nodes return to this backup. Otherwise the node rejoins a cluster that has newer data. */
  readonly wholeCluster?: boolean | undefined
  /** Where to write the key of users and secrets, and the passphrase that decrypts it. */
  readonly identityKey?: { readonly file: string; readonly passphrase: string } | undefined
  readonly signal?: AbortSignal | undefined
  /** Verifying a file and copying it each count for a part of its bytes. */
  readonly progress?: ByteProgress | undefined
}

/** @throws {Fault} `backup-damaged` `backup-newer` `file-unreadable` `disk-failed` */
export async function verifyBackup(backup: string, contents?: Contents): Promise<BackupSummary> {
  const manifest = contents ?? (await readManifest(backup))
  for (const file of manifest.files) await verifyFile(backup, file)
  await checkLogs(backup, manifest.files)
  return summarize(manifest)
}

/**
 * Writes nothing unless the targets are empty and all checksums match.
 * @throws {Fault} `folder-occupied` `node-unknown` `argument-invalid`, and those of `verifyBackup`
 */
export async function restoreNode(options: RestoreOptions, contents?: Contents): Promise<BackupSummary> {
  const { backup, wholeCluster = false, signal } = options
  const manifest: Contents = contents ?? (await readManifest(backup))
  const journal = independentJournal(manifest, options)
  // A running cluster has newer files in its shared folders.
  const available = filesOfNode(manifest, options.node).filter(
    (file) =>
      (wholeCluster || !isClusterState(file)) && (journal !== undefined || !appFolderFile.test(file.path)),
  )
  const copies: { readonly file: BackupFile; readonly target: string }[] = []
  for (const kind of folderKinds) {
    const folder = options[kind]
    if (folder === undefined) continue
    const files = available.filter((file) => file.kind === kind)
    if (files.length === 0) {
      throw new Fault(
        'argument-invalid',
        `Cannot restore the ${kind} folder: the backup has none for this node`,
        {
          hint: `Leave out --${kind}.`,
        },
      )
    }
    await requireEmpty(folder)
    for (const file of files) copies.push({ file, target: join(folder, file.path) })
  }
  const bytes = copies.reduce((sum, { file }) => sum + file.bytes, 0)
  const verifiedBytes = copies.reduce(
    (sum, { file }) => sum + (file.sha256 === undefined ? 0 : file.bytes),
    0,
  )
  const counted = byteCounter(bytes + verifiedBytes, (done, all) =>
    options.progress?.(Math.floor((done / all) * bytes), bytes),
  )
  for (const { file } of copies) await verifyFile(backup, file, counted)
  if (options.identityKey !== undefined) await restoreIdentityKey(manifest, options.identityKey)
  if (wholeCluster && options.cluster !== undefined)
    await writeDurably(join(options.cluster, restoredMarkerName), [
      restoredMarkerBytes(manifest.cutNodes ?? summarize(manifest).nodes),
    ])
  if (journal !== undefined) await writePendingErasures(manifest, journal)
  if (options.journal !== undefined && !wholeCluster) {
    const marker = journal === undefined ? backupMarkerName : journalBackupMarkerName
    await writeDurably(join(options.journal, marker), [])
  }
  // Headers go last, so that a node refuses the folders of an interrupted restore.
  copies.sort((a, b) => Number(isHeader(a.file)) - Number(isHeader(b.file)))
  for (const { file, target } of copies) {
    await writeDurably(target, counted(chunksOf(backup, file)), signal)
    if (appFolderFile.test(file.path)) await setModified(target, file.modifiedMs)
  }
  // Only complete data gets the token, or else an interrupted restore could become the backup's writer.
  if (journal !== undefined && manifest.token !== undefined)
    await new BackupLink(journal).savePosition({ tokens: [manifest.token], isRestored: true })
  const files = copies.map(({ file }) => file)
  const logGaps = await gapsInLogs(backup, files)
  return { ...summarize({ ...manifest, files }), ...(logGaps.length > 0 && { logGaps }) }
}

/** Undefined for a node that rejoins its cluster, which has the backup's token and has completed the erasures. */
function independentJournal(
  { files }: Contents,
  { journal, wholeCluster }: RestoreOptions,
): string | undefined {
  const rejoins = wholeCluster !== true && files.some(({ kind }) => kind === 'cluster')
  return rejoins ? undefined : journal
}

/** Notes the erasures whose hooks must still run. */
async function writePendingErasures({ at, erased = [] }: Contents, journal: string): Promise<void> {
  if (erased.length === 0) return
  await writeDurably(join(journal, pendingErasuresName), [
    Buffer.from(JSON.stringify({ format: 1, at, erased })),
  ])
}

async function restoreIdentityKey(
  { identityKey }: Contents,
  { file, passphrase }: NonNullable<RestoreOptions['identityKey']>,
): Promise<void> {
  if (identityKey === undefined) {
    throw new Fault('argument-invalid', 'Cannot restore the identity key: the backup was made without it', {
      hint: 'Leave out --identity-key, and put your own copy of apps/identity/cluster.key in place.',
    })
  }
  const key = Buffer.from(
    typeof identityKey === 'string' ? identityKey : await unsealKey(identityKey, passphrase),
  )
  if (!existsSync(file)) return void (await writeDurably(file, [key]))
  if (includesKey(await readFile(file, 'utf8'), String(key))) return
  throw new Fault(
    'folder-occupied',
    `Cannot restore the identity key: "${escapeText(file, 300)}" has another key`,
    {
      hint: 'A service that starts on an empty folder makes a new key. Stop it, and move its whole data folder away.',
    },
  )
}

/** An outdated council log would let a node vote for a leader that lacks committed entries. */
function isClusterState({ path }: BackupFile): boolean {
  return path.startsWith('council/')
}

function isHeader({ kind, path }: BackupFile): boolean {
  return path === headerFiles[kind]
}

function filesOfNode(manifest: Contents, name: string | undefined): readonly BackupFile[] {
  const { nodes } = summarize(manifest)
  if (name === undefined && nodes.length === 1) return manifest.files
  if (name !== undefined && nodes.includes(name)) return manifest.files.filter(({ node }) => node === name)
  throw new Fault(
    'node-unknown',
    `Cannot choose the node to restore: the backup has ${escapeText(nodes.join(', '), 500)}`,
    {
      hint: 'Name one of them with --node. A node that was down during the backup joins anew, with "troupe cluster join".',
    },
  )
}

function chunksOf(backup: string, file: BackupFile): AsyncIterable<Uint8Array> {
  return createReadStream(pathInBackup(backup, file), { highWaterMark: backupChunkBytesMax })
}

async function verifyFile(
  backup: string,
  file: BackupFile,
  counted = byteCounter(0, undefined),
): Promise<void> {
  if (file.sha256 === undefined) return
  const path = pathInBackup(backup, file)
  const hash = createHash('sha256')
  try {
    for await (const chunk of counted(chunksOf(backup, file))) hash.update(chunk)
  } catch (error) {
    if (codeOf(error) === 'ENOENT') throw backupDamaged(backup, `${relative(backup, path)} is missing`)
    throw systemDiskFault('read', path, error)
  }
  if (hash.digest('hex') !== file.sha256)
    throw backupDamaged(backup, `${relative(backup, path)} does not match its checksum`)
}
