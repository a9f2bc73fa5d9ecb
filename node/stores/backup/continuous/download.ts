// Turns one cut of a continuous backup into a temporary backup folder, without the actors that were erased since.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { byteCounter, writeDurably } from '../durable-copy.ts'
import { openSnapshot } from '../file-snapshot.ts'
import { appFolderFile, backupDamaged, headerFiles, pathInBackup } from '../manifest.ts'
import { settleAll } from '../write-backup.ts'
import { tokenOf } from './archive.ts'
import { eraseAgain } from './erase-again.ts'
import { nameOfRange, rangesOf } from './file-ranges.ts'
import { timeOfCut } from './timeline.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import type { ByteProgress } from '../durable-copy.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Contents } from '../manifest.ts'
import type { Archive, ShippedFile } from './archive.ts'
import type { FileRange } from './file-ranges.ts'

const objectsAtOnce = 8

export interface DownloadOptions {
  readonly atMs: number
  readonly clock: Clock
  /** Leaves out the other nodes, if the cut has this one. */
  readonly node?: string | undefined
  /** All nodes must then get the same cut. Otherwise a node that was down gets the last whole cut. */
  readonly wholeCluster?: boolean | undefined
  /** Leaves the logs as they were shipped. */
  readonly keepsErased?: boolean
  readonly signal?: AbortSignal | undefined
  readonly progress?: ByteProgress | undefined
}

export interface Download extends Contents, AsyncDisposable {
  readonly folder: string
  /** Folders by node. */
  readonly journals: ReadonlyMap<string, string>
  readonly erased: readonly string[]
  readonly keepsVersions: boolean
}

/** Takes the last cut up to `atMs`, and writes nothing to the backup. @throws {Fault} `backup-damaged` `record-unknown` `disk-failed` */
export async function download(
  archive: Archive,
  { atMs, clock, node, wholeCluster, signal, keepsErased, progress }: DownloadOptions,
): Promise<Download> {
  const head = await archive.latest()
  const found = await archive.cutAt(head, atMs)
  if (found.atMs === head.atMs && atMs > timeOfCut(head, head.atMs)) await archive.requireCurrent(head)
  const wholeMs = found.head?.wholeMs ?? 0
  const wholeAt = wholeMs === 0 ? undefined : new Date(timeOfCut(head, wholeMs)).toISOString()
  const isAbsent =
    wholeAt !== undefined && node !== undefined && !found.files.some((file) => file.node === node)
  if (isAbsent && wholeCluster === true) throw notInCut(node, wholeAt)
  const cut = (isAbsent ? await archive.findCut(wholeMs) : undefined) ?? found
  const erased = keepsErased === true ? [] : await archive.erasedSince(cut)
  await using cleanup = new AsyncDisposableStack()
  const folder = cleanup.use(await mkdtempDisposable(join(tmpdir(), 'troupe-restore-'))).path
  const own = cut.files.filter((file) => file.node === node)
  const wanted = own.length > 0 ? own : cut.files
  const counted = byteCounter(
    wanted.reduce((sum, { bytes }) => sum + bytes, 0),
    progress,
  )
  for (const file of wanted)
    await writeDurably(pathInBackup(folder, file), counted(chunksOf(archive, file)), signal)
  const headers = wanted.filter(({ path }) => path === headerFiles.journal)
  const journals = new Map(headers.map((file) => [file.node, dirname(pathInBackup(folder, file))]))
  const files: Contents['files'][number][] = wanted.filter(({ kind }) => kind === 'cluster')
  const isCluster = files.length > 0
  const ofApps = wanted.filter(({ path }) => appFolderFile.test(path))
  for (const [name, journal] of journals) {
    if (erased.length > 0) await eraseAgain(journal, { name, clock, isCluster }, erased)
    const snapshot = await openSnapshot(journal, 'journal', false)
    await snapshot.close()
    for (const file of snapshot.files) files.push({ ...file, node: name, kind: 'journal' })
  }
  const kept = cleanup.move()
  const at = new Date(timeOfCut(head, cut.atMs)).toISOString()
  return {
    at,
    files: [...files, ...ofApps],
    ...(ofApps.length === 0 && {
      leftOut: ['the files of pipelines and of the academy, if the service had any'],
    }),
    ...(cut.missing !== undefined && { missing: cut.missing, wholeAt }),
    cutNodes: [...new Set(cut.files.map((file) => file.node))],
    identityKey: cut.identityKey,
    folder,
    journals,
    erased,
    keepsVersions: archive.store.keepsVersions?.() === true,
    token: tokenOf(head),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  }
}

function notInCut(node: string, wholeAt: string): Fault {
  return new Fault(
    'node-unknown',
    `Cannot restore "${escapeText(node, 100)}": this cut does not have that node`,
    {
      hint: `Restore the other nodes, and then this one without --whole-cluster. Or restore all nodes from the last whole cut, with --at ${wholeAt}.`,
    },
  )
}

async function* chunksOf(archive: Archive, file: ShippedFile): AsyncGenerator<Uint8Array> {
  const { prefix, bytes, node, path } = file
  const ranges = rangesOf(file, (await archive.store.list(prefix)).keys())
  const gap = ranges.find(({ isMissing }) => isMissing)
  if (gap !== undefined)
    throw backupDamaged(
      archive.store.location,
      `${prefix}${gap.from}-* is missing, a part of ${path} of "${node}"`,
    )
  const read = async (range: FileRange): Promise<Uint8Array> =>
    (await archive.get(nameOfRange(range))).subarray(0, bytes - range.from)
  while (ranges.length > 0) yield* await settleAll(ranges.splice(0, objectsAtOnce).map(read))
}
