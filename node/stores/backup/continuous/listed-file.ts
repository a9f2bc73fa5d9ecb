// What the check of a backup remembers about the objects of one shipped file: their gaps and a digest, but no names.
import { crc32 } from 'node:zlib'
import { cutNumberIn, prefixOf } from './archive.ts'
import { nameOfRange, rangesOf } from './file-ranges.ts'
import type { Archive } from './archive.ts'
import type { FileRange } from './file-ranges.ts'
import type { Page } from './stores/contract.ts'

export class ListedFile {
  readonly prefix: string
  /** Whether an object was replaced or removed since all were read. */
  hasChanged = false
  #end = 0
  #readUpTo = 0
  /** Of the versions of all objects up to `#end`. */
  #digest = 0
  #gaps: readonly FileRange[] = []
  #altered: readonly FileRange[] = []

  constructor(prefix: string) {
    // A slice of a listing would keep the listing's whole text in memory.
    this.prefix = Buffer.from(prefix).toString()
  }

  /** Takes in a new listing, and reads the altered objects again if they may have been repaired. */
  async update(archive: Archive, versions: ReadonlyMap<string, string>): Promise<void> {
    const ranges = this.#rangesOf(versions)
    const digestUpTo = (end: number): number =>
      ranges
        .filter(({ to }) => to <= end)
        .reduce((digest, range) => crc32(`${range.to} ${versions.get(nameOfRange(range))}`, digest), 0)
    if (digestUpTo(this.#end) !== this.#digest) {
      this.hasChanged = true
      this.#readUpTo = 0
      const starts = new Set(this.#altered.map(({ from }) => from))
      this.#altered = ranges.filter(({ from, isMissing }) => starts.has(from) && !isMissing)
      for (const range of this.#altered) await this.read(archive, range)
    }
    this.#end = ranges.at(-1)?.to ?? 0
    this.#digest = digestUpTo(this.#end)
    this.#gaps = ranges.filter(({ isMissing }) => isMissing)
  }

  /** The missing and altered objects among the first `bytes` of the file. */
  damage(bytes: number): FileRange[] {
    const rest = { prefix: this.prefix, from: this.#end, to: bytes, isMissing: true }
    return [...this.#gaps, ...this.#altered, rest]
      .filter(({ from }) => from < bytes)
      .toSorted((a, b) => a.from - b.from)
  }

  /** Lists the objects again. */
  async objects(archive: Archive): Promise<FileRange[]> {
    const ranges = this.#rangesOf(await archive.store.list(this.prefix))
    return ranges.filter(({ to, isMissing }) => !isMissing && to <= this.#end)
  }

  /** Reads the objects that are new or may have changed. */
  async readRest(archive: Archive, signal: AbortSignal): Promise<void> {
    for (const range of this.#readUpTo < this.#end ? await this.objects(archive) : []) {
      if (range.to <= this.#readUpTo) continue
      signal.throwIfAborted()
      await this.read(archive, range)
      this.#readUpTo = range.to
    }
    this.hasChanged = false
  }

  async read(archive: Archive, range: FileRange): Promise<void> {
    if (range.to > this.#end || this.#gaps.some(({ from, to }) => from <= range.from && range.from < to))
      return
    const isIntact = await archive.isIntact(nameOfRange(range))
    const others = this.#altered.filter(({ from }) => from !== range.from)
    this.#altered = isIntact ? others : [...others, range]
  }

  #rangesOf(versions: ReadonlyMap<string, string>): FileRange[] {
    // The last range is the gap between the last object and infinity.
    return rangesOf({ prefix: this.prefix, bytes: Infinity }, versions.keys()).slice(0, -1)
  }
}

/** Regroups the pages of `data/`, so that only one file's names are in memory at a time. */
export async function* filesIn(
  pages: AsyncIterable<Page>,
): AsyncGenerator<{ readonly prefix: string; readonly versions: Map<string, string> }> {
  let file = { prefix: '', versions: new Map<string, string>() }
  for await (const page of pages) {
    for (const [name, version] of page.filter(([listed]) => cutNumberIn(listed) > 0)) {
      const isNext = prefixOf(name) !== file.prefix
      if (isNext && file.prefix !== '') yield file
      if (isNext) file = { prefix: prefixOf(name), versions: new Map() }
      file.versions.set(name, version)
    }
  }
  if (file.prefix !== '') yield file
}
