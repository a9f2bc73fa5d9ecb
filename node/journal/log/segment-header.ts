// The segment header: the log's identity, the segment's range and the previous segment's length.
import { crc32 } from 'node:zlib'
import { ByteReader } from '../../../runtime/base/bytes/byte-reader.ts'
import { ByteWriter } from '../../../runtime/base/bytes/byte-writer.ts'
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

/** The CRC is the last field. */
const crcOffset = segmentHeaderBytes - 4

/** CRCs of both names. They detect misplaced files, not forgery. */
export function identityMarks({
  cluster,
  node,
}: LogIdentity): Pick<SegmentHeader, 'clusterMark' | 'nodeMark'> {
  return { clusterMark: crc32(cluster), nodeMark: crc32(node) }
}

export function encodeSegmentHeader(header: SegmentHeader): Buffer {
  const fields = new ByteWriter()
    .raw(segmentMagic)
    .uint32(header.version)
    .uint32(header.clusterMark)
    .uint32(header.nodeMark)
    .uint32(header.previousBytes)
    .float(header.number)
    .float(header.lastNumber)
    .float(header.firstPosition)
    .float(header.endPosition)
    .uint32(header.bytes)
    .done()
  return Buffer.from(new ByteWriter().raw(fields).uint32(crc32(fields)).done())
}

/** @returns undefined if invalid; for a newer format only `version` is reliable */
export function decodeSegmentHeader(bytes: Buffer): SegmentHeader | undefined {
  const reader = new ByteReader(bytes)
  if (bytes.length < segmentHeaderBytes || !segmentMagic.equals(reader.raw(segmentMagic.length)))
    return undefined
  if (crc32(bytes.subarray(0, crcOffset)) !== bytes.readUInt32LE(crcOffset)) return undefined
  return {
    version: reader.uint32(),
    clusterMark: reader.uint32(),
    nodeMark: reader.uint32(),
    previousBytes: reader.uint32(),
    number: reader.float(),
    lastNumber: reader.float(),
    firstPosition: reader.float(),
    endPosition: reader.float(),
    bytes: reader.uint32(),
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
