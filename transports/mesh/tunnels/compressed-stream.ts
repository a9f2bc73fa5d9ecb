// Compresses a stream in independent DEFLATE blocks. It runs inside the end-to-end encryption.
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { blockBytesMax, BlockReader, encodeBlock, payloadsOf } from './blocks.ts'
import { LayeredStream } from './layered-stream.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerStream, Purpose } from '../../../runtime/contracts/transport.ts'
import type { Block } from './blocks.ts'

const kinds = { stored: 1, deflated: 2 } as const
/** Smaller writes, such as heartbeats, would not shrink. */
const compressedBytesMin = 256

export class CompressedStream extends LayeredStream {
  readonly #reader = new BlockReader()
  readonly #compresses: boolean

  /** @param compresses false if only the peer has compression enabled */
  constructor(below: PeerStream, clock: Clock, purpose: Purpose, compresses: boolean) {
    super(below, clock, { purpose, isCompressed: true })
    this.#compresses = compresses
  }

  override write(bytes: Uint8Array): void {
    for (const payload of payloadsOf(bytes)) {
      const isWorthTrying = this.#compresses && payload.byteLength >= compressedBytesMin
      const deflated = isWorthTrying ? deflateRawSync(payload, { level: 1 }) : payload
      const isSmaller = deflated.byteLength < payload.byteLength
      super.write(isSmaller ? encodeBlock(kinds.deflated, deflated) : encodeBlock(kinds.stored, payload))
    }
  }

  protected override receive(bytes: Uint8Array): void {
    if (!this.#reader.readAll(bytes, (block) => this.#handle(block)))
      this.abort(new Error('a compressed block is malformed'))
  }

  #handle({ kind, payload }: Block): boolean {
    const bytes = kind === kinds.stored ? payload : kind === kinds.deflated ? inflate(payload) : undefined
    if (bytes !== undefined) this.deliver(bytes)
    return bytes !== undefined
  }
}

function inflate(payload: Uint8Array): Uint8Array | undefined {
  try {
    const { buffer, byteOffset, byteLength } = inflateRawSync(payload, { maxOutputLength: blockBytesMax })
    return new Uint8Array(buffer, byteOffset, byteLength)
  } catch {
    return undefined
  }
}
