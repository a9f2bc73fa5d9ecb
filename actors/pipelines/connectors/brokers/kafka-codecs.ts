// The compression codecs of Kafka record batches. The Snappy and LZ4 libraries are loaded on first use.
import { promisify } from 'node:util'
import { gzip, unzip, zstdCompress, zstdDecompress } from 'node:zlib'
import { Fault } from 'troupe'
import { loadLibrary, messageOf } from '../../data/libraries.ts'
import { zstdFrames } from './zstd-frames.ts'

export type CodecName = 'gzip' | 'snappy' | 'lz4' | 'zstd'

interface Codec {
  /** The number of the codec in the attributes of a batch. */
  readonly id: number
  compress(bytes: Buffer): Promise<Buffer>
  decompress(bytes: Buffer): Promise<Buffer>
}

/** Bytes in a Kafka batch after gzip or zstd decompression. Snappy and LZ4 expand at most 255 times. */
export const kafkaBatchBytesMax: number = 256 * 1024 * 1024

const zlibOptions = { maxOutputLength: kafkaBatchBytesMax }
const xerialMagic = Buffer.from('\x82SNAPPY\0', 'latin1')
/** The magic bytes and two version numbers. */
const xerialHeaderBytes = 16

const loadSnappy = () => loadLibrary('snappy', () => import('snappy'))
const loadLz4 = () => loadLibrary('lz4-napi', () => import('lz4-napi'))

export const codecs: Readonly<Record<CodecName, Codec>> = {
  gzip: {
    id: 1,
    compress: (bytes) => promisify(gzip)(bytes),
    decompress: (bytes) => promisify(unzip)(bytes, zlibOptions),
  },
  snappy: {
    id: 2,
    compress: async (bytes) => (await loadSnappy()).compress(bytes),
    async decompress(bytes) {
      const { uncompress } = await loadSnappy()
      const blocks = snappyBlocks(bytes).map((block) => uncompress(block, { asBuffer: true }))
      return Buffer.concat((await Promise.all(blocks)) as Buffer[])
    },
  },
  lz4: {
    id: 3,
    compress: async (bytes) => (await loadLz4()).compressFrame(bytes),
    decompress: async (bytes) => (await loadLz4()).decompressFrame(bytes),
  },
  zstd: {
    id: 4,
    compress: (bytes) => promisify(zstdCompress)(bytes),
    async decompress(bytes) {
      const parts = []
      let room = kafkaBatchBytesMax
      for (const frame of zstdFrames(bytes)) {
        const part = await promisify(zstdDecompress)(frame, { maxOutputLength: room })
        parts.push(part)
        room -= part.length
      }
      return Buffer.concat(parts)
    },
  },
}

/** Throws `library-missing`, or `value-invalid` for a batch that is corrupt or too large. */
export async function decompressBatch(name: CodecName, bytes: Buffer): Promise<Buffer> {
  try {
    return await codecs[name].decompress(bytes)
  } catch (error) {
    if (Fault.is(error)) throw error
    throw new Fault('value-invalid', `Cannot decompress a ${name} batch from Kafka: ${messageOf(error)}`, {
      hint: 'Check the compression and the batch size of the producer.',
    })
  }
}

/** librdkafka writes one raw block. The Java client writes xerial framing: a header, then blocks with their lengths. */
function snappyBlocks(bytes: Buffer): Buffer[] {
  const blocks = []
  const isHeaderAt = (offset: number): boolean =>
    bytes.subarray(offset, offset + xerialMagic.length).equals(xerialMagic)
  if (!isHeaderAt(0)) return [bytes]
  let offset = 0
  while (offset < bytes.length) {
    // Streams may be concatenated, each with its own header.
    if (isHeaderAt(offset)) offset += xerialHeaderBytes
    else {
      const start = offset + 4
      offset = start + bytes.readUInt32BE(offset)
      blocks.push(bytes.subarray(start, offset))
    }
  }
  if (offset > bytes.length) throw new RangeError('the data is truncated')
  return blocks
}
