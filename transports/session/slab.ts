// A buffer of one lane's segments, retained until they are acknowledged.

export class Slab {
  readonly bytes: Uint8Array<ArrayBuffer>
  readonly words: Int32Array
  /** Bytes that are written; a multiple of four. */
  used = 0
  /** Of those, bytes that were handed to the stream. */
  sent = 0
  /** The number of the last segment in it. */
  last = 0
  /** A broken stream may still reference this slab, so it must not be reused. */
  isShared = false

  constructor(bytesMax: number) {
    const buffer = new ArrayBuffer(bytesMax)
    this.bytes = new Uint8Array(buffer)
    this.words = new Int32Array(buffer)
  }

  /** Copies the contents of an unsent slab. */
  copy({ bytes, used, last }: Slab): void {
    this.bytes.set(bytes.subarray(0, used))
    this.used = used
    this.last = last
  }

  get room(): number {
    return this.bytes.byteLength - this.used
  }
}
