// The cuts that one listing of a backup has shown, in eight bytes each. Two weeks have over 100,000 of them.
import { crc32 } from 'node:zlib'
import { cutNumberIn } from './archive.ts'
import type { Head } from './archive.ts'
import type { Page } from './stores/contract.ts'

/** Cuts are grouped by time, so that a cut's offset in its group and a digest of its version fit into one number. */
const groupMs = 2 ** 22
const digests = 2 ** 30

export class CutListing {
  count = 0
  oldest: number | undefined
  /** By the start of the group. */
  readonly #groups = new Map<number, number[]>()

  /** Leaves out the cuts that have expired, or that the head does not count yet. */
  static async read(pages: AsyncIterable<Page>, { expiredMs, atMs }: Head): Promise<CutListing> {
    const listing = new CutListing()
    for await (const page of pages) {
      for (const [name, version] of page) {
        const cut = cutNumberIn(name)
        if (cut > 0 && cut >= expiredMs && cut <= atMs) listing.#add(cut, version)
      }
    }
    return listing
  }

  has(cut: number): boolean {
    const start = cut - (cut % groupMs)
    return this.#groups.get(start)?.some((entry) => cutOf(start, entry) === cut) ?? false
  }

  /** The next few cuts, oldest first. Empty after the last. */
  after(cut: number): number[] {
    for (const [start, entries] of [...this.#groups].toSorted(([a], [b]) => a - b)) {
      if (start + groupMs <= cut) continue
      const cuts = entries.map((entry) => cutOf(start, entry)).filter((other) => other > cut)
      if (cuts.length > 0) return cuts.toSorted((a, b) => a - b)
    }
    return []
  }

  /** The cuts that a later listing lacks, or has in another version. */
  *changesIn(later: CutListing): Generator<number> {
    for (const [start, entries] of this.#groups) {
      const others = later.#groups.get(start) ?? []
      if (entries.every((entry, at) => entry === others[at])) continue
      for (const entry of new Set(entries).difference(new Set(others))) yield cutOf(start, entry)
    }
  }

  #add(cut: number, version: string): void {
    const offset = cut % groupMs
    const entries = this.#groups.get(cut - offset) ?? []
    entries.push(offset * digests + (crc32(version) % digests))
    this.#groups.set(cut - offset, entries)
    this.oldest = Math.min(cut, this.oldest ?? cut)
    this.count++
  }
}

function cutOf(start: number, entry: number): number {
  return start + Math.floor(entry / digests)
}
