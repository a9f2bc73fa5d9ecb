// Parses arbitrary chunks into packets. Copies headers and control packets that span chunks, but never segments.
import {
  kinds,
  magic,
  padded,
  preambleBytes,
  segmentHeadBytes,
  skippableKind,
  packetBytesMax,
  packetHeaderBytes,
  packetHeaderBytesMax,
  versions,
  controlPacketBytesMax,
} from './packet.ts'
import type { Malformed } from './packet.ts'

/** Arguments are valid only during the call. Return a reason to reject the packet. */
export interface PacketListener {
  /** A control packet: any packet other than a segment. */
  control(kind: number, flags: number, payload: Uint8Array): Malformed | undefined
  /** Starts a segment whose `length` bytes follow in one or more `piece` calls. */
  segment(flags: number, number: number, length: number): Malformed | undefined
  piece(bytes: Uint8Array): Malformed | undefined
  malformed(reason: Malformed): void
}

const nothing = new Uint8Array(0)

export class PacketReader {
  readonly #listener: PacketListener
  /** Buffers a partial header, or initially the preamble. */
  readonly #head = new Uint8Array(packetHeaderBytesMax)
  #headHeld = 0
  #isBegun = false
  /** Payload bytes remaining in the current packet. */
  #left = 0
  #padding = 0
  #isSegment = false
  #isSkipped = false
  #kind = 0
  #flags = 0
  /** Buffers a partial control packet. */
  #control = nothing
  #controlHeld = 0
  #isStopped = false

  constructor(listener: PacketListener) {
    this.#listener = listener
  }

  get hasPartialPacket(): boolean {
    return this.#headHeld > 0 || this.#left + this.#padding > 0
  }

  take(chunk: Uint8Array): void {
    let at = 0
    while (at < chunk.byteLength && !this.#isStopped) {
      if (this.#left > 0) at += this.#takePayload(chunk, at)
      else if (this.#padding > 0) at += this.#takePadding(chunk.byteLength - at)
      else at += this.#takeHead(chunk, at)
    }
  }

  /** Ignores all further input. */
  stop(): void {
    this.#isStopped = true
  }

  #takeHead(chunk: Uint8Array, at: number): number {
    const available = chunk.byteLength - at
    if (this.#headHeld === 0 && this.#isBegun && available >= packetHeaderBytes) {
      const bytes = headBytesAt(chunk, at)
      if (bytes <= available) {
        this.#parse(chunk, at, bytes)
        return bytes
      }
    }
    const wanted = this.#headWanted()
    const taken = Math.min(wanted - this.#headHeld, available)
    this.#head.set(chunk.subarray(at, at + taken), this.#headHeld)
    this.#headHeld += taken
    if (this.#headHeld < wanted || this.#headHeld < this.#headWanted()) return taken
    this.#headHeld = 0
    if (this.#isBegun) this.#parse(this.#head, 0, headBytesAt(this.#head, 0))
    else this.#begin()
    return taken
  }

  /** Clamps the header length; `#parse` rejects an invalid one. */
  #headWanted(): number {
    if (!this.#isBegun) return preambleBytes
    if (this.#headHeld < packetHeaderBytes) return packetHeaderBytes
    return Math.min(Math.max(headBytesAt(this.#head, 0), packetHeaderBytes), packetHeaderBytesMax)
  }

  #begin(): void {
    this.#isBegun = true
    const view = new DataView(this.#head.buffer)
    if (view.getUint32(0, true) !== magic) return this.#fail('magic')
    const lowest = view.getUint16(4, true)
    const highest = view.getUint16(6, true)
    if (lowest > highest || lowest > versions.max || highest < versions.min) this.#fail('version')
  }

  #parse(bytes: Uint8Array, at: number, headBytes: number): void {
    const kind = bytes[at] ?? 0
    const flags = bytes[at + 1] ?? 0
    const length = wordAt(bytes, at + 4)
    this.#isSegment = kind === kinds.segment
    const isShort = headBytes < (this.#isSegment ? segmentHeadBytes : packetHeaderBytes)
    if (isShort || headBytes > packetHeaderBytesMax || (headBytes & 3) !== 0) return this.#fail('head')
    if (length > packetBytesMax - headBytes) return this.#fail('length')
    this.#kind = kind
    this.#flags = flags
    this.#left = length
    this.#padding = padded(length) - length
    this.#isSkipped = kind >= skippableKind
    if (this.#isSegment) this.#check(this.#listener.segment(flags, wordAt(bytes, at + 8), length))
    else if (!this.#isSkipped && length > controlPacketBytesMax) this.#fail('length')
    else if (!this.#isSkipped && length === 0) this.#check(this.#listener.control(kind, flags, nothing))
  }

  #takePayload(chunk: Uint8Array, at: number): number {
    const taken = Math.min(this.#left, chunk.byteLength - at)
    this.#left -= taken
    if (this.#isSkipped) return taken
    const bytes = chunk.subarray(at, at + taken)
    if (this.#isSegment) this.#check(this.#listener.piece(bytes))
    else this.#takeControl(bytes)
    return taken
  }

  #takeControl(bytes: Uint8Array): void {
    const isWhole = this.#controlHeld === 0 && this.#left === 0
    if (isWhole) return this.#check(this.#listener.control(this.#kind, this.#flags, bytes))
    if (this.#controlHeld === 0) this.#control = new Uint8Array(this.#left + bytes.byteLength)
    this.#control.set(bytes, this.#controlHeld)
    this.#controlHeld += bytes.byteLength
    if (this.#left > 0) return
    const control = this.#control
    this.#control = nothing
    this.#controlHeld = 0
    this.#check(this.#listener.control(this.#kind, this.#flags, control))
  }

  #takePadding(available: number): number {
    const taken = Math.min(this.#padding, available)
    this.#padding -= taken
    return taken
  }

  #check(reason: Malformed | undefined): void {
    if (reason !== undefined && !this.#isStopped) this.#fail(reason)
  }

  #fail(reason: Malformed): void {
    this.#isStopped = true
    this.#listener.malformed(reason)
  }
}

function headBytesAt(bytes: Uint8Array, at: number): number {
  return (bytes[at + 2] ?? 0) | ((bytes[at + 3] ?? 0) << 8)
}

function wordAt(bytes: Uint8Array, at: number): number {
  const high = (bytes[at + 3] ?? 0) << 24
  return ((bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16) | high) >>> 0
}
