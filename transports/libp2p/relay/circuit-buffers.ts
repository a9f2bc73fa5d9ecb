// Bounds the memory that all circuits of a proxy use together.

/** Bytes that a proxy buffers for all circuits together. Above this, it cuts those with the most. */
export const circuitsTotalBytesMax: number = 268_435_456
/** The total is computed once per this many received bytes, so it can exceed the limit by as much. */
const checkEveryBytes = 1_048_576

/** One direction of a circuit. */
export interface CircuitBuffer {
  bytes(): number
  cut(error: Error): void
}

export class CircuitBuffers {
  readonly #buffers = new Set<CircuitBuffer>()
  #uncheckedBytes = 0

  add(buffer: CircuitBuffer): void {
    this.#buffers.add(buffer)
  }

  delete(buffer: CircuitBuffer): void {
    this.#buffers.delete(buffer)
  }

  /** Call after a buffer has grown. */
  received(bytes: number): void {
    this.#uncheckedBytes += bytes
    if (this.#uncheckedBytes < checkEveryBytes) return
    this.#uncheckedBytes = 0
    let totalBytes = 0
    for (const buffer of this.#buffers) totalBytes += buffer.bytes()
    if (totalBytes <= circuitsTotalBytesMax) return
    for (const buffer of [...this.#buffers].toSorted((a, b) => b.bytes() - a.bytes())) {
      totalBytes -= buffer.bytes()
      this.#buffers.delete(buffer)
      buffer.cut(new Error(`more than ${circuitsTotalBytesMax} bytes are buffered in all circuits`))
      if (totalBytes <= circuitsTotalBytesMax) return
    }
  }
}
