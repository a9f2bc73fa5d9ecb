// A read-only view of the ledger at one size. It reads entries and builds proofs outside the log actor.
import { Fault } from 'troupe'
import { hasher, rootOfLeaves } from './crypto.ts'
import { sizeOf } from './log.ts'
import { tileSize, groupSize } from './tile.ts'
import { consistencyRanges, inclusionRanges, isCount, rootOf } from './verify/merkle.ts'
import type { LogContents } from './log.ts'
import type { Range } from './verify/merkle.ts'

export class Tree {
  readonly size: number
  readonly #contents: LogContents
  readonly #loadTile: (root: string) => Promise<string>
  /** By the number of its entries, the last tile and the last group that were loaded. */
  readonly #cached = new Map<number, { root: string; lines: string[] }>()

  constructor(contents: LogContents, loadTile: (root: string) => Promise<string>) {
    this.#contents = contents
    this.#loadTile = loadTile
    this.size = sizeOf(contents)
  }

  async leaves(start: number, end: number): Promise<string[]> {
    const leaves: string[] = []
    for (let offset = start - (start % tileSize); offset < end; offset += tileSize) {
      const tile = await this.#tile(offset / tileSize)
      leaves.push(...tile.slice(Math.max(0, start - offset), end - offset))
    }
    return leaves
  }

  /** The root of the first `size` entries. */
  root(size: number = this.size): Promise<string> {
    checkRange(size, this.size)
    return this.#subtreeRoot([0, size])
  }

  inclusionProof(index: number, size: number): Promise<string[]> {
    checkRange(size, this.size)
    checkRange(index, size - 1)
    return Array.fromAsync(inclusionRanges(index, size), (range) => this.#subtreeRoot(range))
  }

  consistencyProof(oldSize: number, size: number): Promise<string[]> {
    checkRange(size, this.size)
    checkRange(oldSize, size)
    return Array.fromAsync(oldSize === 0 ? [] : consistencyRanges(oldSize, size), (range) =>
      this.#subtreeRoot(range),
    )
  }

  /** A subtree either lies within one tile or starts at a tile boundary, and the same holds for groups. */
  async #subtreeRoot([start, end]: Range): Promise<string> {
    const roots: string[] = []
    for (let offset = start; offset < end; offset += groupSize) {
      const stored = offset + groupSize <= end ? this.#contents.groupRoots?.[offset / groupSize] : undefined
      roots.push(stored ?? (await this.#rootOfTiles(offset, Math.min(end, offset + groupSize))))
    }
    return rootOf(hasher, roots)
  }

  async #rootOfTiles(start: number, end: number): Promise<string> {
    const roots: string[] = []
    for (let offset = start; offset < end; offset += tileSize) {
      const stored = offset + tileSize <= end ? await this.#tileRoot(offset / tileSize) : undefined
      roots.push(stored ?? rootOfLeaves(await this.leaves(offset, Math.min(end, offset + tileSize))))
    }
    return rootOf(hasher, roots)
  }

  /** Undefined for the tail. */
  async #tileRoot(number: number): Promise<string | undefined> {
    const { groupRoots = [], tileRoots } = this.#contents
    const group = Math.floor(number / tileSize)
    const root = groupRoots[group]
    if (root === undefined) return tileRoots[number - groupRoots.length * tileSize]
    return (await this.#load(root, group, groupSize))[number % tileSize]
  }

  async #tile(number: number): Promise<string[]> {
    const root = await this.#tileRoot(number)
    if (root !== undefined) return await this.#load(root, number, tileSize)
    const { tail } = this.#contents
    const start = number * tileSize - (this.size - tail.length)
    return tail.slice(start, start + tileSize)
  }

  async #load(root: string, number: number, entries: number): Promise<string[]> {
    const cached = this.#cached.get(entries)
    if (cached?.root === root) return cached.lines
    const lines = (await this.#loadTile(root)).split('\n')
    const hashes = entries === tileSize ? lines.map(hasher.leaf) : lines
    if (lines.length !== tileSize || rootOf(hasher, hashes) !== root) {
      throw new Fault(
        'ledger-damaged',
        `The ${entries} ledger entries from ${number * entries} are missing or edited`,
        {
          hint: `Restore the actor ledger-tile/${root} from a backup.`,
          details: { status: 500 },
        },
      )
    }
    this.#cached.set(entries, { root, lines })
    return lines
  }
}

function checkRange(position: number, last: number): void {
  if (isCount(position) && position <= last) return
  throw new Fault('entry-unknown', `Position ${position} is outside the ledger`, {
    hint: last < 0 ? 'Append an entry first.' : `Use a number from 0 to ${last}.`,
  })
}
