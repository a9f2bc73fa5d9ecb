// Serializes a frame incrementally: header, words, body, then length-prefixed attachments.
import { recordWords } from '../../runtime/contracts/wire.ts'
import { writeHeader } from './frame-header.ts'
import { frameHeadBytes } from './packet.ts'
import type { Frame } from '../../runtime/contracts/wire.ts'
import type { FrameHeader } from './frame-header.ts'

export class FrameSource {
  /** Bytes that have not been read. */
  left: number
  /** Nothing has been read. */
  isFresh = true
  readonly #parts: Uint8Array[]
  readonly #attachments: ArrayBuffer[]
  #part = 0
  #at = 0

  /**
   * @param isLasting copy the words and body because they are read after the write returns. Attachments are always
   * transferred.
   */
  constructor(frame: Frame, head: FrameHeader, isLasting: boolean) {
    const { words, count, body, attachments } = frame
    this.left = head.bytes
    const first = new Int32Array(frameHeadBytes / 4)
    writeHeader(head, first, 0)
    const route = bytesOf(words.subarray(0, count * recordWords))
    this.#attachments = attachments.map((attachment) => attachment.transfer())
    const beside = this.#attachments.flatMap((attachment) => {
      const length = new Int32Array([attachment.byteLength])
      return [bytesOf(length), new Uint8Array(attachment)]
    })
    this.#parts = [
      bytesOf(first),
      isLasting ? route.slice() : route,
      isLasting ? body.slice() : body,
      ...beside,
    ]
  }

  /** Copies the next `count` bytes (at most `left`) to `target` at `at`. */
  read(target: Uint8Array, at: number, count: number): void {
    this.isFresh = false
    this.left -= count
    let written = at
    const end = at + count
    while (written < end) {
      const part = this.#parts[this.#part]
      if (part === undefined) return
      const taken = Math.min(part.byteLength - this.#at, end - written)
      target.set(taken === part.byteLength ? part : part.subarray(this.#at, this.#at + taken), written)
      written += taken
      this.#at += taken
      if (this.#at < part.byteLength) continue
      this.#part++
      this.#at = 0
    }
    // V8 answers a few megabytes of dead buffers with a full collection, which costs more than sending them.
    if (this.left === 0) for (const attachment of this.#attachments.splice(0)) attachment.transfer(0)
  }
}

function bytesOf(words: Int32Array): Uint8Array {
  return new Uint8Array(words.buffer, words.byteOffset, words.byteLength)
}
