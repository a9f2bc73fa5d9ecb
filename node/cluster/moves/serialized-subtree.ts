// Serializes a captured subtree in one pass, with a checksum, for transfer in chunks.
import { crc32 } from 'node:zlib'
import { BodyReader } from '../../../transports/codec/body-reader.ts'
import { BodyWriter } from '../../../transports/codec/body-writer.ts'
import { Encoder } from '../../../transports/codec/encoder.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Captured } from '../../../runtime/migration/captured.ts'

export interface SerializedSubtree {
  readonly body: Uint8Array
  /** Large buffers from states and messages, which are not copied into the body. */
  readonly attachments: readonly ArrayBuffer[]
  /** CRC-32 of the body followed by the attachments. */
  readonly checksum: number
}

/** @throws {Fault} `payload-unencodable` `payload-too-large` */
export function serializeSubtree(captured: Captured): SerializedSubtree {
  const admitted = new Encoder().admit(captured, `move "${captured.path}"`)
  const { bytes: body, attachments } = new BodyWriter().encode([admitted], 1)
  return { body, attachments, checksum: checksumOf(body, attachments) }
}

export function sizeOf({ body, attachments }: SerializedSubtree): number {
  return attachments.reduce((sum, one) => sum + one.byteLength, body.byteLength)
}

/** @param refAt resolves embedded refs @throws {Fault} `frame-malformed` if the data is corrupt */
export function deserializeSubtree(serialized: SerializedSubtree, refAt: (path: string) => unknown): unknown {
  const { body, attachments, checksum } = serialized
  if (checksumOf(body, attachments) !== checksum) {
    throw new Fault(
      'frame-malformed',
      `Cannot unpack ${sizeOf(serialized)} bytes of a move: their checksum differs`,
      {
        hint: 'Retry the move. If it fails again, check for faulty hardware between the nodes.',
      },
    )
  }
  return new BodyReader({ refAt }).decode(body, attachments, 1)[0]
}

function checksumOf(body: Uint8Array, attachments: readonly ArrayBuffer[]): number {
  return attachments.reduce((sum, one) => crc32(new Uint8Array(one), sum), crc32(body))
}
