// The segment header: the log's identity, the segment's range and the previous segment's length.
import { crc32 } from 'node:zlib'
import { formatVersion, segmentHeaderBytes, segmentMagic } from './layout.ts'

export interface LogIdentity {
  readonly cluster: string
  readonly node: string
}

export interface SegmentHeader {
  readonly version: number
  /** The number in the file's name. */
  readonly number: number
  /** The last segment number that it covers; differs from `number` after a merge. */
  readonly lastNumber: number
  readonly firstPosition: number
  /** Valid length of the previous segment; 0 in the first. Bytes beyond it belong to failed appends. */
  readonly previousBytes: number
  /** Compacted segments only, otherwise 0: the position after the last original record, and the file length. */
  readonly endPosition: number
  readonly bytes: number
  readonly clusterMark: number
  readonly nodeMark: number
}

const crcOffset = 60

/** CRCs of both names. They detect misplaced files, not forgery. */
export function identityMarks({
  cluster,
  node,
}: LogIdentity): Pick<SegmentHeader, 'clusterMark' | 'nodeMark'> {
  return { clusterMark: crc32(cluster), nodeMark: crc32(node) }
}

export function encodeSegmentHeader(header: SegmentHeader): Buffer {
  const bytes = Buffer.alloc(segmentHeaderBytes)
  segmentMagic.copy(bytes)
  bytes.writeUInt32LE(header.version, 8)
  bytes.writeUInt32LE(header.clusterMark, 12)
  bytes.writeUInt32LE(header.nodeMark, 16)
  bytes.writeUInt32LE(header.previousBytes, 20)
  bytes.writeDoubleLE(header.number, 24)
  bytes.writeDoubleLE(header.lastNumber, 32)
  bytes.writeDoubleLE(header.firstPosition, 40)
  bytes.writeDoubleLE(header.endPosition, 48)
  bytes.writeUInt32LE(header.bytes, 56)
  bytes.writeUInt32LE(crc32(bytes.subarray(0, crcOffset)), crcOffset)
  return bytes
}

/** @returns undefined if invalid; for a newer format only `version` is reliable */
export function decodeSegmentHeader(bytes: Buffer): SegmentHeader | undefined {
  if (bytes.length < segmentHeaderBytes || !bytes.subarray(0, 8).equals(segmentMagic)) return undefined
  if (crc32(bytes.subarray(0, crcOffset)) !== bytes.readUInt32LE(crcOffset)) return undefined
  return {
    version: bytes.readUInt32LE(8),
    clusterMark: bytes.readUInt32LE(12),
    nodeMark: bytes.readUInt32LE(16),
    previousBytes: bytes.readUInt32LE(20),
    number: bytes.readDoubleLE(24),
    lastNumber: bytes.readDoubleLE(32),
    firstPosition: bytes.readDoubleLE(40),
    endPosition: bytes.readDoubleLE(48),
    bytes: bytes.readUInt32LE(56),
  }
}

/** The header of a new active segment. */
export function beginningHeader(
  number: number,
  firstPosition: number,
  previousBytes: number,
  identity: LogIdentity,
): SegmentHeader {
  return {
    version: formatVersion,
    number,
    lastNumber: number,
    firstPosition,
    previousBytes,
    endPosition: 0,
    bytes: 0,
    ...identityMarks(identity),
  }
}

export function isCompacted(header: Pick<SegmentHeader, 'endPosition'>): boolean {
  return header.endPosition > 0
}
