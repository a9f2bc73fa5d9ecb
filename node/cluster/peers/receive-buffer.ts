// Accumulates stream chunks in a buffer that doubles in size, so that byte-by-byte input still takes linear time.

const initialBytes = 512

export class ReceiveBuffer {
  #memory = new Uint8Array(initialBytes)
  #used = 0

  /** @returns a view of all bytes so far, valid until the next call */
  add(chunk: Uint8Array): Uint8Array {
    const needed = this.#used + chunk.byteLength
    if (needed > this.#memory.byteLength) {
      const larger = new Uint8Array(Math.max(needed, this.#memory.byteLength * 2))
      larger.set(this.#memory.subarray(0, this.#used))
      this.#memory = larger
    }
    this.#memory.set(chunk, this.#used)
    this.#used = needed
    return this.#memory.subarray(0, needed)
  }
}
