// The backup format: `manifest.json`, and each node's files under `nodes/NAME/journal` and `nodes/NAME/cluster`.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { tryParseJson } from '../../platform/json/parse-json.ts'
import { isSealedKey } from './identity-key.ts'
import { SystemDisk } from '../../platform/system/system-disk.ts'
import type { MissingData } from './missing-data.ts'
import type { SealedKey } from './identity-key.ts'

/** Format 2 adds the files of apps, and format 3 their folders. A backup has the lowest format that holds it. */
export const backupFormat = 3
export const manifestName = 'manifest.json'
/** An empty file in a cluster folder, present from a whole-cluster restore or a recovery until the node has started. */
export const restoredMarkerName = 'restored'
/** An empty file in a journal folder, present from the restore of a single cluster node until it has rejoined. */
export const backupMarkerName = 'from-backup'
/** The same for a backup without a cluster folder. Only a node that joins a cluster reads it. */
export const journalBackupMarkerName = 'from-journal-backup'
/** A file in a restored journal folder, present until the apps' `erase` hooks have run for the paths in it. */
export const pendingErasuresName = 'pending-erasures.json'
/** Size limit of a backup's manifest. */
export const manifestBytesMax = 67_108_864

/** In snapshot order: a council log taken after the journals knows every epoch in them. */
export const folderKinds = ['journal', 'cluster'] as const
export type FolderKind = (typeof folderKinds)[number]

export interface BackupFile {
  readonly node: string
  readonly kind: FolderKind
  readonly path: string
  readonly bytes: number
  readonly sha256: string
  /** Of a file in an app's folder. */
  readonly modifiedMs?: number | undefined
}

export interface Manifest {
  readonly troupe: 'backup'
  readonly format: number
  readonly at: string
  readonly files: readonly BackupFile[]
  readonly identityKey?: SealedKey | undefined
  /** Present in a partial backup of a cluster. */
  readonly missing?: readonly MissingData[] | undefined
  /** Describes each folder of an app that has files and is not included. */
  readonly leftOut?: readonly string[] | undefined
  /** Nodes of version 0.2.0 that wrote during the cut. */
  readonly unpaused?: readonly string[] | undefined
}

/** A manifest, or the files of a downloaded cut, which are already authenticated and decrypted. */
export interface Contents extends Pick<Manifest, 'at' | 'missing' | 'unpaused' | 'leftOut'> {
  readonly files: readonly (Omit<BackupFile, 'sha256'> & Partial<BackupFile>)[]
  readonly identityKey?: SealedKey | string | undefined
  /** For a partial cut, the time of the last whole one. */
  readonly wholeAt?: string | undefined
  /** All nodes of the cut, if `files` may leave some out. */
  readonly cutNodes?: readonly string[]
  /** The paths that were erased after the cut. */
  readonly erased?: readonly string[]
  /** The token of a continuous backup's head, with which the restored data may continue that backup. */
  readonly token?: string
}

/** Parents come first. */
export const subfolders: Readonly<Record<FolderKind, readonly string[]>> = {
  journal: ['log', 'files'],
  cluster: ['council', 'trust', 'trust/revoked'],
}

/** The files in `AppJournal.filesDir`. */
export const appFile: RegExp = /^files\/[\w-]+\/[\da-f]+$/

/** The files of one of an app's `folders`. No part of the path leads out of it. */
export const appFolderFile: RegExp = /^files\/[\w-]+\/folders\/\w+(?!.*[\\/]\.\.([\\/]|$))\/.+$/s

/** Leaves out locks, the rebuildable index, and join tokens, which a restore would make usable again. */
const patterns: Readonly<Record<FolderKind, readonly RegExp[]>> = {
  journal: [
    /^identity\.json$/,
    /^(?:accepted-loss|dismissed-damage)$/,
    /^log\/\d+\.log$/,
    appFile,
    appFolderFile,
  ],
  cluster: [
    /^(?:peers|addresses)\.json$/,
    /^council\/council-\d+\.log$/,
    /^trust\.store$/,
    /^trust\/cluster$/,
    /^trust\/(?:revoked\/)?[\w-]+\.sealed$/,
  ],
}

/** The file without which a folder does not open. */
export const headerFiles: Readonly<Record<FolderKind, string>> = {
  journal: 'identity.json',
  cluster: 'trust/cluster',
}

export function isBackedUp(kind: FolderKind, path: string): boolean {
  return patterns[kind].some((pattern) => pattern.test(path))
}

/** @throws {Fault} `backup-damaged` if the entry could lead outside the backup */
export function pathInBackup(
  backup: string,
  { node, kind, path }: Pick<BackupFile, 'node' | 'kind' | 'path'>,
): string {
  if (!isBackedUp(kind, path) || /^\.*$/.test(node))
    throw backupDamaged(backup, `"${escapeText(`${node}/${kind}/${path}`, 200)}" is not a file of a node`)
  return join(backup, 'nodes', encodeURIComponent(node), kind, path)
}

const texts = v.array(v.string())
const fileSchema = v.looseObject({
  node: v.string(),
  kind: v.picklist(folderKinds),
  path: v.string(),
  bytes: v.pipe(v.number(), v.safeInteger()),
  sha256: v.string(),
})
const manifestSchema = v.object({
  troupe: v.literal('backup'),
  format: v.picklist([1, 2, backupFormat]),
  at: v.string(),
  files: v.pipe(v.array(fileSchema), v.nonEmpty()),
  identityKey: v.optional(v.custom<SealedKey>(isSealedKey)),
  missing: v.optional(v.array(v.object({ node: v.string(), shards: v.array(v.number()), roots: texts }))),
  leftOut: v.optional(texts),
  unpaused: v.optional(texts),
})

/** @throws {Fault} `file-unreadable` `backup-damaged` `backup-newer` */
export async function readManifest(backup: string): Promise<Manifest> {
  if (existsSync(join(backup, 'nodes')) && !existsSync(join(backup, manifestName)))
    throw backupUnfinished(backup)
  const text = await new SystemDisk().read(join(backup, manifestName), manifestBytesMax)
  const value = tryParseJson(text)
  if (value === undefined) throw backupDamaged(backup, `${manifestName} is not JSON`)
  const { troupe, format } = Object(value) as Record<string, unknown>
  if (troupe === 'backup' && typeof format === 'number' && format > backupFormat)
    throw backupNewer(format, backupFormat)
  const { issues, output } = v.safeParse(manifestSchema, value, { abortEarly: true })
  if (issues === undefined) return output
  throw backupDamaged(
    backup,
    `${manifestName} is not a backup manifest: "${v.getDotPath(issues[0]) ?? 'troupe'}" is malformed`,
  )
}

export interface BackupSummary extends Pick<Manifest, 'unpaused' | 'leftOut'> {
  readonly at: string
  /** Where the restored logs lack records. */
  readonly logGaps?: readonly string[]
  readonly nodes: readonly string[]
  readonly bytes: number
  readonly hasIdentityKey: boolean
  /** Empty unless the backup is partial. */
  readonly missing: readonly MissingData[]
  /** For a partial cut of a continuous backup, the time of the last whole cut. */
  readonly wholeAt?: string
  /** Set by a check of a continuous backup whose bucket keeps the versions of deleted objects. */
  readonly keepsVersions?: boolean
}

export function summarize({
  at,
  files,
  identityKey,
  missing = [],
  wholeAt,
  unpaused,
  leftOut,
}: Contents): BackupSummary {
  const nodes = [...new Set(files.map(({ node }) => node))].toSorted()
  return {
    at,
    nodes,
    bytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
    hasIdentityKey: identityKey !== undefined,
    missing,
    ...(wholeAt !== undefined && { wholeAt }),
    ...(unpaused && { unpaused }),
    ...(leftOut && { leftOut }),
  }
}

export function backupDamaged(backup: string, reason: string): Fault {
  return new Fault('backup-damaged', `Cannot use the backup "${escapeText(backup, 300)}": ${reason}`, {
    hint: 'Copy the whole backup folder again, or use another backup.',
  })
}

export function backupNewer(format: number, known: number): Fault {
  return new Fault(
    'backup-newer',
    `Cannot read a backup of format ${format}: this version reads format ${known}`,
    {
      hint: 'Restore it with the version of Troupe that made it.',
    },
  )
}

/** The manifest is written last. */
function backupUnfinished(backup: string): Fault {
  return new Fault(
    'file-unreadable',
    `Cannot read the backup "${escapeText(backup, 300)}": it has no ${manifestName}`,
    {
      hint: 'The backup was interrupted or not copied whole. Use another one.',
    },
  )
}
