// The header that precedes a frame's words, body and attachments on a stream.
import { recordWords } from '../../runtime/contracts/wire.ts'
import { frameHeadBytes, sessionFrameBytesMax } from './packet.ts'
import type { Frame } from '../../runtime/contracts/wire.ts'

/** Attachments of one frame. */
export const frameAttachmentsMax = 65_536

export interface FrameHeader {
  /** Header size, which may grow in later versions. */
  readonly headBytes: number
  readonly count: number
  readonly bodyBytes: number
  readonly attachments: number
  /** Total size including the header: the credit that the frame consumes. */
  readonly bytes: number
}

export function headerOf({ count, body, attachments }: Frame): FrameHeader {
  let bytes = frameHeadBytes + count * recordWords * 4 + body.byteLength
  for (const { byteLength } of attachments) bytes += 4 + byteLength
  return {
    headBytes: frameHeadBytes,
    count,
    bodyBytes: body.byteLength,
    attachments: attachments.length,
    bytes,
  }
}

/** @param at index of the first word */
export function writeHeader(head: FrameHeader, words: Int32Array, at: number): void {
  words[at] = head.headBytes
  words[at + 1] = head.count
  words[at + 2] = head.bodyBytes
  words[at + 3] = head.attachments
  words[at + 4] = head.bytes
}

/**
 * Returns undefined if the sizes are inconsistent.
 * @param bytes at least `frameHeadBytes` from `at`
 */
export function readHeader(bytes: Uint8Array, at: number): FrameHeader | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, frameHeadBytes)
  const head = {
    headBytes: view.getUint32(0, true),
    count: view.getUint32(4, true),
    bodyBytes: view.getUint32(8, true),
    attachments: view.getUint32(12, true),
    bytes: view.getUint32(16, true),
  }
  const { headBytes, count, bodyBytes, attachments } = head
  if (headBytes < frameHeadBytes || headBytes > 4_096 || (headBytes & 3) !== 0) return undefined
  if (head.bytes > sessionFrameBytesMax || attachments > frameAttachmentsMax) return undefined
  const least = headBytes + count * recordWords * 4 + bodyBytes + attachments * 4
  const isRight = attachments === 0 ? least === head.bytes : least <= head.bytes
  return isRight ? head : undefined
}

/** Bytes of words and body. */
export function mainBytesOf({ count, bodyBytes }: FrameHeader): number {
  return count * recordWords * 4 + bodyBytes
}
