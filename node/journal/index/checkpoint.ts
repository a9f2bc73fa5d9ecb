// The index checkpoint: the last indexed log position and the damage known at that point.
import { writeChecksum, checksumBytes, verifyChecksum } from './checksum.ts'

/** Incremented on incompatible changes. An index in another format is rebuilt from the log. */
export const indexFormat = 3

/** Offset of the text, after the checksum and the fixed-size fields. */
const textAt = checksumBytes + 34

export interface Checkpoint {
  /** All records up to this position are in the index. */
  readonly position: number
  /** Actors whose last record is at or before this position may have lost later ones; 0 if none. */
  readonly suspectUntil: number
  /** Highest epoch ever claimed, even without a record, so that epochs are not reused. */
  readonly epoch: number
  /** Estimated log bytes that compaction would free. */
  readonly droppableBytes: number
  /** The journal was closed cleanly at this position. */
  readonly isLast: boolean
  /** Description of the damaged location. */
  readonly where: string
}

export const nothingIndexed: Checkpoint = {
  position: 0,
  suspectUntil: 0,
  epoch: 0,
  droppableBytes: 0,
  isLast: false,
  where: '',
}

export function encodeCheckpoint(checkpoint: Checkpoint): Uint8Array {
  const { position, suspectUntil, epoch, droppableBytes, isLast, where } = checkpoint
  const bytes = Buffer.byteLength(where)
  const value = Buffer.alloc(textAt + bytes)
  value.writeUInt8(indexFormat, checksumBytes)
  value.writeDoubleBE(position, checksumBytes + 1)
  value.writeDoubleBE(suspectUntil, checksumBytes + 9)
  value.writeDoubleBE(epoch, checksumBytes + 17)
  value.writeDoubleBE(droppableBytes, checksumBytes + 25)
  value.writeUInt8(isLast ? 1 : 0, checksumBytes + 33)
  value.write(where, textAt)
  return writeChecksum(value)
}

/** Returns undefined if the value is corrupt or in another format. */
export function decodeCheckpoint(value: Uint8Array): Checkpoint | undefined {
  const bytes = verifyChecksum(value)
  if (bytes === undefined || bytes.length < textAt) return undefined
  if (bytes.readUInt8(checksumBytes) !== indexFormat) return undefined
  return {
    position: bytes.readDoubleBE(checksumBytes + 1),
    suspectUntil: bytes.readDoubleBE(checksumBytes + 9),
    epoch: bytes.readDoubleBE(checksumBytes + 17),
    droppableBytes: bytes.readDoubleBE(checksumBytes + 25),
    isLast: bytes.readUInt8(checksumBytes + 33) === 1,
    where: bytes.toString('utf8', textAt),
  }
}
