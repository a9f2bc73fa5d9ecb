// Copies or transfers a payload's binary data on send. Small values go in the body; large ones become attachments.
import { types } from 'node:util'
import { Fault } from '../../runtime/faults/fault.ts'
import { bytesKinds, firstBytesTag, Tagged } from './tagged.ts'
import type { Bytes, BytesKind } from './tagged.ts'

/** Bytes that one payload may take in the body of a frame. It is encoded in one piece. */
export const payloadBytesMax = 67_108_864
/** Bytes of one payload's attachments together. */
export const attachedBytesMax = 268_435_456
/** Binary data of at least this size is sent as an attachment. */
export const attachmentBytesMin = 16_384

/** Tracks the size of one payload and rejects oversized data before copying it. */
export class PayloadAttachments {
  readonly #attempt: string
  readonly #attachFrom: number
  /** Each transferred buffer, with the views into it. */
  readonly #moved: Map<ArrayBuffer, Bytes[]> = new Map()
  #bodyBytes = 0
  #attachedBytes = 0

  /** @throws {Fault} `transfer-invalid` */
  constructor(attempt: string, transfer: readonly ArrayBuffer[], attachFrom: number = attachmentBytesMin) {
    this.#attempt = attempt
    this.#attachFrom = attachFrom
    for (const buffer of transfer) {
      if (!types.isArrayBuffer(buffer)) throw this.#untransferable('a value that is not an ArrayBuffer')
      if (buffer.detached) throw this.#untransferable('an ArrayBuffer that is detached already')
      if (this.#moved.has(buffer)) throw this.#untransferable('the same ArrayBuffer twice')
      this.#moved.set(buffer, [])
    }
  }

  /** About how many bytes the payload takes in the body. */
  get bodyBytes(): number {
    return this.#bodyBytes
  }

  get attachedBytes(): number {
    return this.#attachedBytes
  }

  /** Counts bytes of the body. @throws {Fault} `payload-too-large` */
  count(bytes: number): void {
    this.#bodyBytes += bytes
    if (this.#bodyBytes > payloadBytesMax) {
      throw this.#tooLarge(`it takes more than ${payloadBytesMax} bytes, excluding attachments`)
    }
  }

  /** Returns the tagged bytes, or a description of the problem that completes "the value is …". */
  pack(value: ArrayBufferView | ArrayBuffer): Tagged | string {
    if (builtInKeys.some((key) => Object.hasOwn(value, key)))
      return 'binary data with overridden built-in properties'
    const isView = ArrayBuffer.isView(value)
    // Payload validation has already rejected views of shared memory.
    const buffer = (isView ? value.buffer : value) as ArrayBuffer
    if (buffer.detached) return 'binary data with a detached buffer'
    const tag = firstBytesTag + bytesKinds.indexOf(kindOf(value))
    return new Tagged(tag, this.#addBytes(buffer, isView ? value.byteOffset : 0, value.byteLength))
  }

  /**
   * Detaches the transferred buffers from the sender, all or none.
   * @throws {Fault} `transfer-invalid`
   */
  transferBuffers(): void {
    if (this.#moved.size === 0) return
    const buffers = [...this.#moved.keys()]
    for (const views of this.#moved.values()) {
      if (views.length === 0) throw this.#untransferable('an ArrayBuffer that is not in the payload')
    }
    const arrived = this.#transferred(buffers)
    for (const [index, buffer] of buffers.entries()) {
      const transferred = arrived[index]
      for (const bytes of this.#moved.get(buffer) ?? []) bytes.buffer = transferred ?? bytes.buffer
    }
  }

  #addBytes(buffer: ArrayBuffer, offset: number, size: number): Bytes {
    const views = this.#moved.get(buffer)
    if (views !== undefined) {
      if (views.length === 0) this.#countAttached(buffer.byteLength)
      const bytes: Bytes = { buffer, offset, size, isAttached: true }
      views.push(bytes)
      return bytes
    }
    const isAttached = size >= this.#attachFrom
    if (isAttached) this.#countAttached(size)
    else this.count(size)
    return {
      buffer: ArrayBuffer.prototype.slice.call(buffer, offset, offset + size),
      offset: 0,
      size,
      isAttached,
    }
  }

  #countAttached(bytes: number): void {
    this.#attachedBytes += bytes
    if (this.#attachedBytes > attachedBytesMax) {
      throw this.#tooLarge(`its attachments take more than ${attachedBytesMax} bytes`)
    }
  }

  /** `structuredClone` rejects untransferable buffers, such as the Buffer pool, before it detaches any. */
  #transferred(buffers: readonly ArrayBuffer[]): readonly ArrayBuffer[] {
    try {
      return structuredClone(buffers, { transfer: [...buffers] })
    } catch (error) {
      throw this.#untransferable('an ArrayBuffer that cannot be transferred', error)
    }
  }

  #untransferable(what: string, cause?: unknown): Fault {
    return new Fault('transfer-invalid', `Cannot ${this.#attempt}: transfer lists ${what}`, {
      hint: 'List each ArrayBuffer of the payload at most once. Pooled (Buffer.from) and shared memory cannot be transferred.',
      ...(cause === undefined ? {} : { cause }),
    })
  }

  #tooLarge(how: string): Fault {
    return new Fault('payload-too-large', `Cannot ${this.#attempt}: ${how}`, {
      hint: 'Split it into several messages, or store it and send a reference.',
      details: { payloadBytesMax, attachedBytesMax },
    })
  }
}

/** Own properties with these names would shadow the built-in getters. */
const builtInKeys = ['buffer', 'byteOffset', 'byteLength', 'detached', Symbol.toStringTag] as const

function kindOf(value: ArrayBufferView | ArrayBuffer): BytesKind {
  if (Buffer.isBuffer(value)) return 'Buffer'
  // The string tag reflects the internal type.
  const name = Object.prototype.toString.call(value).slice('[object '.length, -1)
  return bytesKinds.find((kind) => kind === name) ?? 'DataView'
}
