// A read-only view of the ledger at one size. It reads entries and builds proofs outside the log actor.
import { Fault } from 'troupe'
import { hasher, rootOfLeaves } from './crypto.ts'
import { sizeOf } from './log.ts'
import { tileSize } from './tile.ts'
import { consistencyRanges, inclusionRanges, isCount, rootOf } from './verify/merkle.ts'
import type { LogContents } from './log.ts'
import type { Range } from './verify/merkle.ts'

export class Tree {
  readonly size: number
  readonly #contents: LogContents
  readonly #loadTile: (root: string) => Promise<string>
  #cached: { root: string; leaves: string[] } | undefined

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

  /** A subtree either lies within one tile or starts at a tile boundary. */
  async #subtreeRoot([start, end]: Range): Promise<string> {
    const roots: string[] = []
    for (let offset = start; offset < end; offset += tileSize) {
      const stored = offset + tileSize <= end ? this.#contents.tileRoots[offset / tileSize] : undefined
      roots.push(stored ?? rootOfLeaves(await this.leaves(offset, Math.min(end, offset + tileSize))))
    }
    return rootOf(hasher, roots)
  }

  async #tile(number: number): Promise<string[]> {
    const { tileRoots, tail } = this.#contents
    const root = tileRoots[number]
    if (root === undefined) {
      const start = (number - tileRoots.length) * tileSize
      return tail.slice(start, start + tileSize)
    }
    if (this.#cached?.root === root) return this.#cached.leaves
    const leaves = (await this.#loadTile(root)).split('\n')
    if (rootOfLeaves(leaves) !== root) {
      throw new Fault(
        'ledger-damaged',
        `The ${tileSize} ledger entries from ${number * tileSize} are missing or edited`,
        {
          hint: `Restore the actor ledger-tile/${root} from a backup.`,
          details: { status: 500 },
        },
      )
    }
    this.#cached = { root, leaves }
    return leaves
  }
}

function checkRange(position: number, last: number): void {
  if (isCount(position) && position <= last) return
  throw new Fault('entry-unknown', `Position ${position} is outside the ledger`, {
    hint: last < 0 ? 'Append an entry first.' : `Use a number from 0 to ${last}.`,
  })
}
