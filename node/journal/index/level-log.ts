// Checks LevelDB's write-ahead log before opening, because LevelDB silently skips corrupt blocks.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { DiskFile, DurableDisk } from '../../../runtime/contracts/disk.ts'
import { addToCrc, crcStart, storedCrc } from './level-crc.ts'

/** The log is a row of blocks, and no fragment of a batch goes over the end of one. */
const blockBytes = 32_768
const headerBytes = 7
/** Blocks that are read at once. */
const blocksAtOnce = 32

/** A batch that fits is `full`; the parts of a longer one are `first`, `middle` and `last`. */
const [full, first, middle, last] = [1, 2, 3, 4]

/**
 * A truncated log is just an older state. A gap before valid data is corruption, since the checkpoint would cover
 * lost writes. A power failure can cause this, because unsynced blocks are written in any order.
 * @throws {Fault} `index-damaged` `disk-failed`
 */
export async function checkLevelLogs(disk: DurableDisk, folder: string): Promise<void> {
  const scanner = new WalScanner()
  for (const name of await levelLogNames(disk, folder)) {
    const file = await disk.open(`${folder}/${name}`, 'read')
    try {
      if (!(await isIntact(file, scanner))) throw damaged(folder, name)
    } finally {
      await file.close()
    }
    scanner.endFile()
  }
}

/** Oldest first. */
export async function levelLogNames(disk: DurableDisk, folder: string): Promise<string[]> {
  // LevelDB says what is wrong with a folder that cannot be listed.
  const names = await disk.names(folder).catch(() => [])
  return names.filter((name) => /^\d+\.log$/.test(name)).toSorted((a, b) => parseInt(a, 10) - parseInt(b, 10))
}

async function isIntact(file: DiskFile, scanner: WalScanner): Promise<boolean> {
  const size = await file.size()
  const window = Buffer.alloc(blockBytes * blocksAtOnce)
  for (let at = 0; at < size; at += window.length) {
    const read = await file.read(window, at)
    for (let start = 0; start < read; start += blockBytes)
      if (!scanner.block(window.subarray(start, Math.min(start + blockBytes, read)))) return false
  }
  return true
}

/** Scan state across all log files. */
class WalScanner {
  #isBroken = false
  #isWithin = false

  /** @returns false if valid data follows a gap */
  block(block: Buffer): boolean {
    for (let at = 0; at + headerBytes <= block.length;) {
      const length = block.readUInt16LE(at + 4)
      const end = at + headerBytes + length
      const type = block[at + 6] ?? 0
      if (type < full || type > last || end > block.length || !hasRightSum(block, at, end)) {
        // LevelDB skips the rest of the block.
        this.#isBroken = true
        return true
      }
      if (this.#isBroken || this.#isWithin !== (type === middle || type === last)) return false
      this.#isWithin = type === first || type === middle
      at = end
    }
    return true
  }

  endFile(): void {
    this.#isBroken ||= this.#isWithin
    this.#isWithin = false
  }
}

/** Four bytes for the sum of the type and the data, two for their length, one for the type. */
function hasRightSum(block: Buffer, at: number, end: number): boolean {
  let sum = crcStart
  for (let place = at + 6; place < end; place++) sum = addToCrc(sum, block[place] ?? 0)
  return storedCrc(sum) === block.readUInt32LE(at)
}

function damaged(folder: string, name: string): Fault {
  return new Fault(
    'index-damaged',
    `Cannot read the index in "${folder}": something is missing in "${name}"`,
    {
      hint: 'Reopen the journal to rebuild the index from the log.',
      details: { folder },
    },
  )
}
