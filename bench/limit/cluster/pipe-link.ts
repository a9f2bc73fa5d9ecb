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
    const isLarge = payload instanceof Uint8Array && payload.byteLength >= slabBytes
    if (isLarge) return this.#sendBinary(to, kind, payload)
    if (this.#payloads.push(payload) === frameMessagesMax) this.#seal()
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    setImmediate(this.#flush)
  }

  /** Sends the bytes without packing or copying them, as a frame whose count is zero. */
  #sendBinary(to: number, kind: number, payload: Uint8Array): void {
    this.#seal()
    this.#send()
    const head = Buffer.alloc(headBytes + columnWords * 2)
    head.writeUInt32LE(head.byteLength + payload.byteLength, 0)
    head.writeUInt16LE(to, headBytes)
    head.writeUInt16LE(kind, headBytes + 2)
    this.#pipe.write(head)
    this.#pipe.write(payload)
  }

  listen(onMessage: MessageHandler): void {
    let buffer = Buffer.allocUnsafeSlow(slabBytes)
    let used = 0
    this.#pipe.listen((bytes) => {
      const needed = used + bytes.byteLength
      if (needed > buffer.byteLength) buffer = Buffer.concat([buffer], needed * 2)
      buffer.set(bytes, used)
      const taken = this.#takeAll(buffer.subarray(0, needed), onMessage)
      if (taken > 0) buffer.copyWithin(0, taken, needed)
      used = needed - taken
    })
  }

  /** @returns the length of the complete frames */
  #takeAll(bytes: Buffer, onMessage: MessageHandler): number {
    let at = 0
    while (at + headBytes <= bytes.byteLength) {
      const end = at + bytes.readUInt32LE(at)
      if (end > bytes.byteLength) break
      const count = bytes.readUInt32LE(at + 4)
      const columns = at + headBytes
      const body = bytes.subarray(columns + Math.max(count, 1) * columnWords * 2, end)
      // The other end packs nothing but lists.
      const payloads = count === 0 ? [new Uint8Array(body)] : (this.#unpackr.unpack(body) as unknown[])
      for (let i = 0; i < payloads.length; i++)
        onMessage(bytes.readUInt16LE(columns + i * 4), bytes.readUInt16LE(columns + i * 4 + 2), payloads[i])
      at = end
    }
    return at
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
