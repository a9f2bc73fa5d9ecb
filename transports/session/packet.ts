// Packet formats of the session protocol. See docs/internals/wire.md for the byte layout.
import type { Lane } from '../../runtime/contracts/wire.ts'

/** Supported protocol versions. */
export const versions = { min: 2, max: 2 } as const

/** The first four bytes of each direction of a stream, "TRPE". */
export const magic = 0x45_50_52_54
/** Magic and versions. */
export const preambleBytes = 8
/** Kind, flags, header length, payload length. */
export const packetHeaderBytes = 8
/** The packet header plus a sequence number. */
export const segmentHeadBytes = 12
/** Header length, record count, body length, attachment count, total length. */
export const frameHeadBytes = 20
/** Payload size of an acknowledgement. */
export const ackBytes = 24

/** Maximum packet size, including the header. */
export const packetBytesMax = 65_536
/** Allows for header fields of later versions. */
export const packetHeaderBytesMax = 64
/** Maximum payload of a control packet. */
export const controlPacketBytesMax = 4_096
/** Maximum length of a rejection code. */
export const codeCharactersMax = 64
/** Fits the largest payload with its attachments, plus the rest of its batch. */
export const sessionFrameBytesMax = 402_653_184

export const kinds = { hello: 1, segment: 2, acknowledge: 3, end: 4, prompt: 5, refuse: 6 } as const
/** A receiver may skip unknown kinds from this value up. */
export const skippableKind = 128

export const messagesFlag = 1
export const firstFlag = 2
export const lastFlag = 4

/** The protocol violation or timeout for which a stream was aborted. */
export type Malformed =
  | 'magic'
  | 'version'
  | 'kind'
  | 'flags'
  | 'head'
  | 'length'
  | 'hello'
  | 'order'
  | 'sequence'
  | 'frame'
  | 'trailing'
  | 'credit'
  | 'acknowledgement'
  | 'hello-late'
  | 'silence'

/** A lane's receive counters, modulo 2^32. */
export interface LaneState {
  /** Sequence number of the last complete segment. */
  readonly received: number
  /** Records and bytes delivered to the listener. */
  readonly records: number
  readonly bytes: number
}

export type Acknowledgement = Readonly<Record<Lane, LaneState>>

/** Sent by each side before its first packet. */
export function preamble(): Uint8Array {
  const bytes = new Uint8Array(preambleBytes)
  const view = new DataView(bytes.buffer)
  view.setUint32(0, magic, true)
  view.setUint16(4, versions.min, true)
  view.setUint16(6, versions.max, true)
  return bytes
}

/** Encodes a packet with only the common header. */
export function controlPacket(kind: number, payload: Uint8Array = new Uint8Array(0), flags = 0): Uint8Array {
  const length = payload.byteLength
  const bytes = new Uint8Array(packetHeaderBytes + padded(length))
  const view = new DataView(bytes.buffer)
  view.setUint8(0, kind)
  view.setUint8(1, flags)
  view.setUint16(2, packetHeaderBytes, true)
  view.setUint32(4, length, true)
  bytes.set(payload, packetHeaderBytes)
  return bytes
}

export function acknowledge(state: Acknowledgement): Uint8Array {
  const packet = controlPacket(kinds.acknowledge, noLanes)
  const view = new DataView(packet.buffer)
  writeLane(view, packetHeaderBytes, state.signals)
  writeLane(view, packetHeaderBytes + ackBytes / 2, state.messages)
  return packet
}

function writeLane(view: DataView, at: number, { received, records, bytes }: LaneState): void {
  view.setUint32(at, received % twoTo32, true)
  view.setUint32(at + 4, records % twoTo32, true)
  view.setUint32(at + 8, bytes % twoTo32, true)
}

/** Undefined if it is too short; a longer one has fields of a later version. */
export function acknowledgementOf(payload: Uint8Array): Acknowledgement | undefined {
  if (payload.byteLength < ackBytes) return undefined
  const view = new DataView(payload.buffer, payload.byteOffset, payload.byteLength)
  const laneAt = (at: number): LaneState => ({
    received: view.getUint32(at, true),
    records: view.getUint32(at + 4, true),
    bytes: view.getUint32(at + 8, true),
  })
  return { signals: laneAt(0), messages: laneAt(12) }
}

/** @param isFinal no other stream would be accepted either */
export function refuse(code: string, isFinal: boolean): Uint8Array {
  return controlPacket(
    kinds.refuse,
    new TextEncoder().encode(code.slice(0, codeCharactersMax)),
    isFinal ? 1 : 0,
  )
}

/** Returns undefined if the payload is not a valid code. */
export function codeOf(payload: Uint8Array): string | undefined {
  const code = new TextDecoder('latin1').decode(payload)
  return /^[a-z][a-z0-9-]{0,63}$/.test(code) ? code : undefined
}

export function padded(bytes: number): number {
  return (bytes + 3) & ~3
}

const twoTo32 = 2 ** 32
const noLanes = new Uint8Array(ackBytes)
