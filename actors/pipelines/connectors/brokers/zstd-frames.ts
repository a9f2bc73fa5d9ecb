// Splits zstd data into its frames (RFC 8878). Node.js 24.7 decompresses a truncated frame without an error.

const frameMagic = 0xfd2fb528
/** Its lowest four bits can have any value. */
const skippableMagic = 0x184d2a50
const runLengthBlock = 1

/** Leaves out skippable frames. @throws {RangeError} if the data is truncated or not zstd */
export function zstdFrames(bytes: Buffer): Buffer[] {
  const frames = []
  let start = 0
  do {
    const magic = bytes.readUInt32LE(start)
    const isSkippable = magic >>> 4 === skippableMagic >>> 4
    if (!isSkippable && magic !== frameMagic) throw new RangeError('a frame has an unknown type')
    const end = isSkippable ? start + 8 + bytes.readUInt32LE(start + 4) : frameEnd(bytes, start + 4)
    if (end > bytes.length) throw new RangeError('the data is truncated')
    if (!isSkippable) frames.push(bytes.subarray(start, end))
    start = end
  } while (start < bytes.length)
  return frames
}

function frameEnd(bytes: Buffer, headerStart: number): number {
  const flags = bytes.readUInt8(headerStart)
  const isSingleSegment = (flags & 0x20) !== 0
  const windowBytes = isSingleSegment ? 0 : 1
  const dictionaryBytes = (1 << (flags & 3)) >> 1
  const sizeBytes = flags >> 6 === 0 ? Number(isSingleSegment) : 1 << (flags >> 6)
  const checksumBytes = flags & 4
  let offset = headerStart + 1 + windowBytes + dictionaryBytes + sizeBytes
  while (offset + 3 <= bytes.length) {
    const header = bytes.readUIntLE(offset, 3)
    offset += 3 + (((header >> 1) & 3) === runLengthBlock ? 1 : header >> 3)
    if ((header & 1) === 1) return offset + checksumBytes
  }
  return Infinity
}
