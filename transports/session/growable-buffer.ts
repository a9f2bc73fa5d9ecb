// A buffer for a declared length that allocates only as data arrives.

/** The most that is allocated up front for an untrusted length. */
export const trustedBytesMax = 262_144

export class GrowableBuffer {
  readonly #length: number
  #bytes: Uint8Array<ArrayBuffer>
  #used = 0

  /** @param memory used instead of allocating if it holds `length` bytes */
  constructor(length: number, memory?: Uint8Array<ArrayBuffer>) {
    this.#length = length
    const isEnough = memory !== undefined && memory.byteLength >= length
    this.#bytes = isEnough ? memory : new Uint8Array(Math.min(length, trustedBytesMax))
  }

  get left(): number {
    return this.#length - this.#used
  }

  /** Appends at most `left` bytes. */
  put(bytes: Uint8Array): void {
    const needed = this.#used + bytes.byteLength
    if (needed > this.#bytes.byteLength) {
      const grown = Math.min(this.#length, Math.max(needed, this.#bytes.byteLength * 2))
      this.#bytes = new Uint8Array(this.#bytes.buffer.transfer(grown))
    }
    this.#bytes.set(bytes, this.#used)
    this.#used = needed
  }

  /** Returns the contents without copying. */
  done(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#length)
  }
}
