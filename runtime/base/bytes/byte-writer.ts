// Sequential writer for binary data, backed by a growing buffer.

const startBytes = 256
const twoTo32 = 2 ** 32

/** Buffer pool: most output is short, and allocating costs more than copying. */
const pool: DataView<ArrayBuffer>[] = []
/** Upper bound on concurrently open writers. */
const spareMax = 8
const nothing = new Uint8Array(0)

export class ByteWriter {
  #view = pool.pop() ?? new DataView(new ArrayBuffer(startBytes))
  #bytes = new Uint8Array(this.#view.buffer)
  #length = 0

  byte(value: number): this {
    this.#reserve(1)
    this.#bytes[this.#length++] = value
    return this
  }

  /** Writes an integer from 0 to 2^53 - 1 as an LEB128 varint. */
  number(value: number): this {
    this.#reserve(8)
    let rest = value
    while (rest >= 0x80) {
      this.#bytes[this.#length++] = (rest % 0x80) | 0x80
      rest = Math.floor(rest / 0x80)
    }
    this.#bytes[this.#length++] = rest
    return this
  }

  uint16(value: number): this {
    return this.byte(value).byte(value >> 8)
  }

  uint32(value: number): this {
    this.#reserve(4)
    this.#view.setUint32(this.#length, value % twoTo32, true)
    this.#length += 4
    return this
  }

  /** Writes a little-endian float64. */
  float(value: number): this {
    this.#reserve(8)
    this.#view.setFloat64(this.#length, value, true)
    this.#length += 8
    return this
  }

  /** Writes bytes without a length prefix. */
  raw(bytes: Uint8Array): this {
    this.#reserve(bytes.length)
    this.#bytes.set(bytes, this.#length)
    this.#length += bytes.length
    return this
  }

  /** Writes length-prefixed bytes. */
  bytes(bytes: Uint8Array): this {
    return this.number(bytes.length).raw(bytes)
  }

  /** Writes a length-prefixed ASCII string. */
  ascii(text: string): this {
    this.number(text.length)
    this.#reserve(text.length)
    for (let at = 0; at < text.length; at++) this.#bytes[this.#length++] = text.charCodeAt(at)
    return this
  }

  /** Writes a count-prefixed list of varints. */
  numbers(values: readonly number[]): this {
    this.number(values.length)
    for (const value of values) this.number(value)
    return this
  }

  /** Returns the output, which the caller owns. The writer must not be used again. */
  done(): Uint8Array {
    const bytes = this.#bytes
    if (bytes.length > startBytes) return bytes.subarray(0, this.#length)
    if (pool.length < spareMax) pool.push(this.#view)
    // A stray later write must not corrupt the pooled buffer.
    this.#bytes = nothing
    return bytes.slice(0, this.#length)
  }

  #reserve(more: number): void {
    const needed = this.#length + more
    if (needed <= this.#bytes.length) return
    const larger = new Uint8Array(Math.max(needed, this.#bytes.length * 2))
    larger.set(this.#bytes)
    this.#bytes = larger
    this.#view = new DataView(larger.buffer)
  }
}
