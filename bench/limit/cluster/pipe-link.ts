// The `limit` link between processes: 64 messages per frame, one slab per turn, and cached payload shapes.
import { Packr, Unpackr } from 'msgpackr'
import type { MessageHandler, Link } from '../../threads/link.ts'
import type { Pipe } from './pipe.ts'

/** Messages of one frame; a turn that ends sooner sends fewer. */
const frameMessagesMax = 64
/** Bytes per write. */
const slabBytes = 65_536
/** Frame header: byte length and message count. */
const headBytes = 8
/** Target and kind of each message. */
const columnWords = 2

/** The codec is stateful, and each end gets its own copy of these options. */
const codecOptions = { sequential: true, copyBuffers: true }

export class PipeLink implements Link {
  readonly #pipe: Pipe
  readonly #packr = new Packr({ ...codecOptions })
  readonly #unpackr = new Unpackr({ ...codecOptions })
  readonly #columns = new Int32Array(frameMessagesMax * columnWords)
  readonly #payloads: unknown[] = []
  #slab = Buffer.allocUnsafeSlow(slabBytes)
  #used = 0
  #isFlushDue = false
  readonly #flush = (): void => {
    this.#isFlushDue = false
    this.#seal()
    this.#send()
  }

  constructor(pipe: Pipe) {
    this.#pipe = pipe
  }

  tell(to: number, kind: number, payload: unknown): void {
    const count = this.#payloads.length
    this.#columns[count * columnWords] = to
    this.#columns[count * columnWords + 1] = kind
    if (this.#payloads.push(payload) === frameMessagesMax) this.#seal()
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    setImmediate(this.#flush)
  }

  listen(onMessage: MessageHandler): void {
    let left: Buffer = Buffer.alloc(0)
    let missing = 0
    let parts: Buffer[] = []
    this.#pipe.listen((bytes) => {
      // Copy: the chunk is valid only during the callback.
      parts.push(Buffer.from(bytes))
      missing -= bytes.byteLength
      if (missing > 0) return
      left = this.#takeAll(
        left.byteLength === 0 && parts.length === 1 ? parts[0] : Buffer.concat([left, ...parts]),
        onMessage,
      )
      parts = []
      missing = left.byteLength < headBytes ? 0 : left.readUInt32LE(0) - left.byteLength
    })
  }

  /** @returns the incomplete trailing frame */
  #takeAll(bytes: Buffer = Buffer.alloc(0), onMessage: MessageHandler): Buffer {
    let at = 0
    while (at + headBytes <= bytes.byteLength) {
      const end = at + bytes.readUInt32LE(at)
      if (end > bytes.byteLength) break
      const count = bytes.readUInt32LE(at + 4)
      const columns = at + headBytes
      const body = bytes.subarray(columns + count * columnWords * 2, end)
      // The other end packs nothing but lists.
      const payloads = this.#unpackr.unpack(body) as unknown[]
      for (let i = 0; i < count; i++)
        onMessage(bytes.readUInt16LE(columns + i * 4), bytes.readUInt16LE(columns + i * 4 + 2), payloads[i])
      at = end
    }
    return bytes.subarray(at)
  }

  /** Writes the pending messages to the slab as one frame. */
  #seal(): void {
    const count = this.#payloads.length
    if (count === 0) return
    const body = this.#packr.pack(this.#payloads)
    this.#payloads.length = 0
    const bytes = headBytes + count * columnWords * 2 + body.byteLength
    if (this.#used + bytes > slabBytes) this.#send()
    const isLarge = bytes > slabBytes
    const slab = isLarge ? Buffer.allocUnsafeSlow(bytes) : this.#slab
    let at = isLarge ? 0 : this.#used
    at = slab.writeUInt32LE(bytes, at)
    at = slab.writeUInt32LE(count, at)
    for (let i = 0; i < count * columnWords; i++) at = slab.writeUInt16LE(this.#columns[i] ?? 0, at)
    slab.set(body, at)
    if (isLarge) this.#pipe.write(slab)
    else this.#used += bytes
  }

  #send(): void {
    if (this.#used === 0) return
    this.#pipe.write(this.#slab.subarray(0, this.#used))
    this.#slab = Buffer.allocUnsafeSlow(slabBytes)
    this.#used = 0
  }
}
