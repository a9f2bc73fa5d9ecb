// Reassembles a frame that arrives in several chunks.
import { recordWords } from '../../runtime/contracts/wire.ts'
import { GrowableBuffer } from './growable-buffer.ts'
import { mainBytesOf, readHeader } from './frame-header.ts'
import { frameHeadBytes } from './packet.ts'
import type { Frame } from '../../runtime/contracts/wire.ts'
import type { FrameHeader } from './frame-header.ts'
import type { Slab } from './slab.ts'
import type { SlabPool } from './slab-pool.ts'
import type { Malformed } from './packet.ts'

/**
 * Parts arrive in this order, each into its own buffer: header, unknown header fields, words and body, then a
 * length and data per attachment.
 */
type Part = 'head' | 'unknown' | 'main' | 'length' | 'attachment'

export class FrameReassembler {
  /** Set once the header has arrived. */
  head: FrameHeader | undefined = undefined
  readonly #pool: SlabPool
  /** Validates the header. */
  readonly #check: (head: FrameHeader) => Malformed | undefined
  #slab: Slab | undefined = undefined
  #part: Part = 'head'
  #buffer: GrowableBuffer = new GrowableBuffer(frameHeadBytes)
  #main: Uint8Array<ArrayBuffer> = new Uint8Array(0)
  readonly #attachments: ArrayBuffer[] = []
  /** Bytes remaining, according to the header. */
  #left = 0
  #isComplete = false

  constructor(pool: SlabPool, check: (head: FrameHeader) => Malformed | undefined) {
    this.#pool = pool
    this.#check = check
  }

  get isComplete(): boolean {
    return this.#isComplete
  }

  put(bytes: Uint8Array): Malformed | undefined {
    let at = 0
    while (at < bytes.byteLength) {
      if (this.#isComplete) return 'trailing'
      const taken = Math.min(this.#buffer.left, bytes.byteLength - at)
      this.#buffer.put(bytes.subarray(at, at + taken))
      at += taken
      this.#left -= taken
      const reason = this.#advance()
      if (reason !== undefined) return reason
    }
    return undefined
  }

  /** The completed frame, valid until `release`. Its attachments stay valid. */
  frame(): Frame {
    const count = this.head?.count ?? 0
    const words = new Int32Array(this.#main.buffer, this.#main.byteOffset, count * recordWords)
    const body = this.#main.subarray(count * recordWords * 4)
    return { words, count, body, attachments: this.#attachments }
  }

  release(): void {
    if (this.#slab !== undefined) this.#pool.release(this.#slab)
    this.#slab = undefined
  }

  /** Moves to the next non-empty part. */
  #advance(): Malformed | undefined {
    while (this.#buffer.left === 0 && !this.#isComplete) {
      const reason = this.#finish(this.#buffer.done())
      if (reason !== undefined) return reason
    }
    return undefined
  }

  #finish(bytes: Uint8Array<ArrayBuffer>): Malformed | undefined {
    switch (this.#part) {
      case 'head':
        return this.#begin(bytes)
      case 'unknown':
        return this.#beginMain()
      case 'main':
        this.#main = bytes
        return this.#nextAttachment()
      case 'length':
        return this.#beginAttachment(new DataView(bytes.buffer).getUint32(0, true))
      case 'attachment':
        this.#attachments.push(
          bytes.byteLength === bytes.buffer.byteLength ? bytes.buffer : bytes.slice().buffer,
        )
        return this.#nextAttachment()
    }
  }

  #begin(bytes: Uint8Array): Malformed | undefined {
    const head = readHeader(bytes, 0)
    if (head === undefined) return 'frame'
    const reason = this.#check(head)
    if (reason !== undefined) return reason
    this.head = head
    this.#left = head.bytes - frameHeadBytes
    this.#beginPart('unknown', head.headBytes - frameHeadBytes)
    return undefined
  }

  #beginMain(): undefined {
    const bytes = this.head === undefined ? 0 : mainBytesOf(this.head)
    this.#part = 'main'
    const slab = this.#pool.take()
    const isEnough = bytes <= slab.bytes.byteLength
    if (isEnough) this.#slab = slab
    else this.#pool.release(slab)
    this.#buffer = new GrowableBuffer(bytes, isEnough ? slab.bytes : undefined)
    return undefined
  }

  #nextAttachment(): Malformed | undefined {
    if (this.#attachments.length < (this.head?.attachments ?? 0)) {
      this.#beginPart('length', 4)
      return undefined
    }
    this.#isComplete = true
    return this.#left === 0 ? undefined : 'frame'
  }

  #beginAttachment(bytes: number): Malformed | undefined {
    const others = (this.head?.attachments ?? 0) - this.#attachments.length - 1
    if (bytes + others * 4 > this.#left) return 'frame'
    this.#beginPart('attachment', bytes)
    return undefined
  }

  #beginPart(part: Part, bytes: number): void {
    this.#part = part
    this.#buffer = new GrowableBuffer(bytes)
  }
}
