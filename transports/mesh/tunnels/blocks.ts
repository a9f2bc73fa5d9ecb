// The framing of tunnel streams: blocks with a kind byte and a 24-bit length.

/** Payload size of one block. */
export const blockBytesMax = 65_536
const headerBytes = 4

/** Copies the payload. */
export function encodeBlock(kind: number, payload: Uint8Array): Uint8Array {
  const block = Buffer.allocUnsafe(headerBytes + payload.byteLength)
  block.writeUInt32LE(kind + payload.byteLength * 256)
  block.set(payload, headerBytes)
  // A plain view: some readers rely on `slice` to copy, and a Buffer's does not.
  return new Uint8Array(block.buffer, block.byteOffset, block.byteLength)
}

/** Splits bytes into payloads. */
export function* payloadsOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.byteLength; at += blockBytesMax) yield bytes.subarray(at, at + blockBytesMax)
}

export interface Block {
  readonly kind: number
  readonly payload: Uint8Array
}

export class BlockReader {
  readonly #header = Buffer.alloc(headerBytes)
  #payload: Uint8Array | undefined = undefined
  #filled = 0
  /** What follows the block that `read` last returned. */
  rest: Uint8Array = new Uint8Array(0)

  /** Consumes bytes up to the end of the next block. Returns undefined if they do not complete one. */
  read(bytes: Uint8Array): Block | 'too-long' | undefined {
    this.rest = bytes
    if (this.#payload === undefined) {
      if (!this.#fill(this.#header)) return undefined
      const length = this.#header.readUIntLE(1, 3)
      if (length > blockBytesMax) return 'too-long'
      this.#payload = new Uint8Array(length)
    }
    const payload = this.#payload
    if (!this.#fill(payload)) return undefined
    this.#payload = undefined
    return { kind: this.#header.readUInt8(0), payload }
  }

  /** Passes each complete block to `handle`. Returns false if one is too long or `handle` rejects it. */
  readAll(bytes: Uint8Array, handle: (block: Block) => boolean): boolean {
    for (let block = this.read(bytes); block !== undefined; block = this.read(this.rest))
      if (block === 'too-long' || !handle(block)) return false
    return true
  }

  #fill(target: Uint8Array): boolean {
    const part = this.rest.subarray(0, target.byteLength - this.#filled)
    target.set(part, this.#filled)
    this.rest = this.rest.subarray(part.byteLength)
    this.#filled += part.byteLength
    if (this.#filled < target.byteLength) return false
    this.#filled = 0
    return true
  }
}
