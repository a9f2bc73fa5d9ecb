// Turns one cut of a continuous backup into a temporary backup folder, without the actors that were erased since.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { writeDurably } from '../durable-copy.ts'
import { openSnapshot } from '../file-snapshot.ts'
import { backupDamaged, headerFiles, pathInBackup } from '../manifest.ts'
import { settleAll } from '../write-backup.ts'
import { eraseAgain } from './erase-again.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Contents } from '../manifest.ts'
import type { Archive, ShippedFile } from './archive.ts'

const objectsAtOnce = 8

export interface DownloadOptions {
  readonly atMs: number
  readonly clock: Clock
  /** Leaves out the other nodes, if the cut has this one. */
  readonly node?: string | undefined
  /** Leaves the logs as they were shipped. */
  readonly keepsErased?: boolean
  readonly signal?: AbortSignal | undefined
}

export interface Download extends Contents, AsyncDisposable {
  readonly folder: string
  /** Folders by node. */
  readonly journals: ReadonlyMap<string, string>
  readonly erased: readonly string[]
}

/** Takes the last cut up to `atMs`. @throws {Fault} `backup-damaged` `record-unknown` `disk-failed` */
export async function download(
  archive: Archive,
  { atMs, clock, node, signal, keepsErased }: DownloadOptions,
): Promise<Download> {
  const cut = await archive.cutAt(atMs)
  const erased = keepsErased === true ? [] : await archive.erasedSince(cut)
  await using cleanup = new AsyncDisposableStack()
  const folder = cleanup.use(await mkdtempDisposable(join(tmpdir(), 'troupe-restore-'))).path
  const own = cut.files.filter((file) => file.node === node)
  const wanted = own.length > 0 ? own : cut.files
  for (const file of wanted) await writeDurably(pathInBackup(folder, file), chunksOf(archive, file), signal)
  const headers = wanted.filter(({ path }) => path === headerFiles.journal)
  const journals = new Map(headers.map((file) => [file.node, dirname(pathInBackup(folder, file))]))
  const files: Contents['files'][number][] = wanted.filter(({ kind }) => kind === 'cluster')
  const isCluster = files.length > 0
  for (const [name, journal] of journals) {
    if (erased.length > 0) await eraseAgain(journal, { name, clock, isCluster }, erased)
    const snapshot = await openSnapshot(journal, 'journal')
    await snapshot.close()
    for (const file of snapshot.files) files.push({ ...file, node: name, kind: 'journal' })
  }
  const kept = cleanup.move()
  const at = new Date(cut.atMs).toISOString()
  return {
    at,
    files,
    identityKey: cut.identityKey,
    folder,
    journals,
    erased,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  }
}

async function* chunksOf(
  archive: Archive,
  { prefix, bytes, node, path }: ShippedFile,
): AsyncGenerator<Uint8Array> {
  // An upload that was repeated leaves a shorter object with the same start.
  const ends = new Map<number, number>()
  for (const name of await archive.store.list(prefix)) {
    const [from = 0, to = 0] = name.slice(prefix.length).split('-').map(Number)
    if (to > (ends.get(from) ?? from)) ends.set(from, to)
  }
  const ranges: (readonly [number, number])[] = []
  for (let from = 0; from < bytes;) {
    const to = ends.get(from)
    if (to === undefined)
      throw backupDamaged(
        archive.store.location,
        `${prefix}${from}-* is missing, a part of ${path} of "${node}"`,
      )
    ranges.push([from, to])
    from = to
  }
  const read = async ([from, to]: readonly [number, number]): Promise<Uint8Array> =>
    (await archive.get(`${prefix}${from}-${to}`)).subarray(0, bytes - from)
  while (ranges.length > 0) yield* await settleAll(ranges.splice(0, objectsAtOnce).map(read))
}
