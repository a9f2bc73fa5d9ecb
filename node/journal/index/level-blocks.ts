// Verifies LevelDB's table files without LevelDB, which ignores their checksums and can abort on a damaged block.
//
// A file is a row of blocks and a footer. A block ends with a byte for its compression and a CRC. The list of the blocks
// may itself be damaged or compressed, so each end is found where the running CRC matches the next four bytes. A chance
// match costs only a needless rebuild.
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import { addToCrc, crcStart, storedCrc } from './level-crc.ts'
import { ignoreMissing, readBytes } from '../../../runtime/contracts/disk-reads.ts'

const footerBytes = 48
const magic = Buffer.from('57fb808b247547db', 'hex')
const crcBytes = 4
const lastCompression = 1

export interface CheckedFile {
  readonly path: string
  readonly bytes: number
  readonly isDamaged: boolean
}

/** LevelDB may write and delete files meanwhile. */
export async function* checkLevelFiles(disk: DurableDisk, folder: string): AsyncGenerator<CheckedFile> {
  const names = (await disk.names(folder).catch(ignoreMissing)) ?? []
  for (const path of names.filter((name) => name.endsWith('.ldb')).map((name) => `${folder}/${name}`)) {
    const bytes = await readBytes(disk, path).catch(ignoreMissing)
    // A file without a footer is unfinished. If it is in use, LevelDB reports that safely.
    if (bytes?.subarray(-magic.length).equals(magic) === true)
      yield { path, bytes: bytes.length, isDamaged: !hasIntactBlocks(bytes) }
  }
}

function hasIntactBlocks(bytes: Buffer): boolean {
  const end = bytes.length - footerBytes
  const offsetsAndSizes: number[] = []
  let start = 0
  let sum = crcStart
  for (let at = 0; at + crcBytes < end; at++) {
    const byte = bytes[at] ?? 0
    sum = addToCrc(sum, byte)
    if (byte > lastCompression || storedCrc(sum) !== bytes.readUInt32LE(at + 1)) continue
    offsetsAndSizes.push(start, at - start)
    at += crcBytes
    start = at + 1
    sum = crcStart
  }
  // The footer has no checksum. It begins with the places of the last two blocks.
  const places = Buffer.from(offsetsAndSizes.slice(-4).flatMap(varintOf))
  return start === end && places.equals(bytes.subarray(end, end + places.length))
}

function varintOf(value: number): number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...varintOf(Math.floor(value / 128))]
}
