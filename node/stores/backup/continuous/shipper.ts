// Uploads the bytes that one node's files have gained since the previous cut.
import { checkSegment } from '../../../journal/log/check-segment.ts'
import { segmentNumber } from '../../../journal/log/layout.ts'
import { backupChunkBytesMax } from '../file-snapshot.ts'
import type { SnapshotFile } from '../file-snapshot.ts'
import type { BackupSource } from '../write-backup.ts'
import type { Archive, ShippedFile } from './archive.ts'
import type { FileRange } from './file-ranges.ts'

/** Objects after which a slowly growing file is uploaded anew, which bounds the requests of a restore. */
export const objectsPerFileMax = 1_000

export interface Shipment {
  readonly atMs: number
  /** The newest complete cut; 0 if there is none. */
  readonly previousMs: number
  /** Missing or altered ranges. The node that still has their file uploads them again. */
  readonly repairs?: readonly FileRange[] | undefined
}

export class Shipper {
  #files = new Map<string, { readonly file: ShippedFile; readonly objects: number }>()
  #last: Shipment | undefined
  readonly #onDamage: (file: string) => Promise<void>

  /** @param onDamage throws to give up the cut */
  constructor(onDamage: (file: string) => Promise<void>) {
    this.#onDamage = onDamage
  }

  /** Must not run concurrently. */
  async ship(archive: Archive, sources: readonly BackupSource[], shipment: Shipment): Promise<ShippedFile[]> {
    const { previousMs, atMs, repairs = [] } = shipment
    if (previousMs !== this.#last?.atMs && previousMs !== this.#last?.previousMs) {
      const { files = [] } = (await archive.findCut(previousMs)) ?? {}
      // What another process uploaded is never extended: the file may have been rolled back since.
      this.#files = new Map(files.map((file) => [keyOf(file, file), { file, objects: Infinity }]))
    }
    this.#last = shipment
    const shipped = new Map<string, ShippedFile>()
    const damaged = Map.groupBy(repairs, ({ prefix }) => prefix)
    for (const source of sources) {
      for (const file of source.snapshot.files) {
        const stored = await this.#upload(archive, source, file, atMs)
        shipped.set(keyOf(source, file), stored)
        if (damaged.has(stored.prefix)) await this.#check(source, file, 0)
        for (const range of damaged.get(stored.prefix) ?? []) await uploadRange(archive, source, file, range)
      }
    }
    for (const key of this.#files.keys()) if (!shipped.has(key)) this.#files.delete(key)
    return [...shipped.values()]
  }

  async #upload(
    archive: Archive,
    source: BackupSource,
    file: SnapshotFile,
    atMs: number,
  ): Promise<ShippedFile> {
    const { node, kind } = source
    const key = keyOf(source, file)
    let known = this.#files.get(key)
    if (known?.file.bytes === file.bytes && known.file.modifiedMs === file.modifiedMs) return known.file
    if (
      known === undefined ||
      !file.path.endsWith('.log') ||
      known.file.bytes > file.bytes ||
      known.objects >= objectsPerFileMax
    )
      known = {
        file: { ...file, node, kind, bytes: 0, prefix: `data/${atMs}-${crypto.randomUUID()}/` },
        objects: 0,
      }
    await this.#check(source, file, known.file.bytes)
    const added = { prefix: known.file.prefix, from: known.file.bytes, to: file.bytes }
    const objects = known.objects + (await uploadRange(archive, source, file, added))
    const shipped = { ...known.file, ...file }
    this.#files.set(key, { file: shipped, objects })
    return shipped
  }

  async #check({ snapshot }: BackupSource, { path, bytes }: SnapshotFile, from: number): Promise<void> {
    const name = path.replace('log/', '')
    const segment = segmentNumber(name)
    if (segment === undefined) return
    const read = async (into: Uint8Array, offset: number): Promise<number> => {
      const chunk = await snapshot.read(path, offset, into.length)
      into.set(chunk)
      return chunk.length
    }
    if ((await checkSegment({ read }, { segment, from, to: bytes })).length > 0) await this.#onDamage(name)
  }
}

/** @returns the number of objects */
async function uploadRange(
  archive: Archive,
  { snapshot }: BackupSource,
  { path, bytes }: SnapshotFile,
  range: Omit<FileRange, 'isMissing'>,
): Promise<number> {
  const to = Math.min(range.to, bytes)
  let objects = 0
  for (let { from } = range; from < to; objects++) {
    const chunk = await snapshot.read(path, from, Math.min(to - from, backupChunkBytesMax))
    await archive.put(`${range.prefix}${from}-${from + chunk.length}`, chunk)
    from += chunk.length
  }
  return objects
}

function keyOf(
  { node, kind }: Pick<BackupSource, 'node' | 'kind'>,
  { path, identity }: SnapshotFile,
): string {
  return `${node} ${kind} ${path} ${identity}`
}
