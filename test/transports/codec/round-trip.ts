// Round-trip helpers for the lane codec and the storage codec.
import { BodyReader } from '../../../transports/codec/body-reader.ts'
import { BodyWriter } from '../../../transports/codec/body-writer.ts'
import { Decoder } from '../../../transports/codec/decoder.ts'
import { Encoder } from '../../../transports/codec/encoder.ts'
import { PackedPayload } from '../../../transports/codec/packed-payload.ts'
import type { Encoded } from '../../../transports/codec/encoder.ts'

export const attempt = 'tell "bank/ada" "deposit"'

/** A stub for a decoded ref. */
export interface Found {
  readonly found: string
}

const refAt = (path: string): Found => ({ found: path })

/** Packs, and unpacks what was packed. */
export interface RoundTrip {
  pack(admitted: readonly unknown[]): Encoded
  unpack(body: Uint8Array, attachments: readonly ArrayBuffer[], count: number): unknown[]
}

/** Both ends of a lane: each frame builds on those before. */
export class LaneCodec implements RoundTrip {
  readonly writer: BodyWriter = new BodyWriter()
  readonly reader: BodyReader = new BodyReader({ refAt })

  pack(admitted: readonly unknown[]): Encoded {
    return this.writer.encode(admitted, admitted.length)
  }

  unpack(body: Uint8Array, attachments: readonly ArrayBuffer[], count: number): unknown[] {
    return this.reader.decode(body, attachments, count)
  }
}

/** Encodes self-contained bodies. */
export class StorageCodec implements RoundTrip {
  readonly encoder: Encoder = new Encoder()
  readonly decoder: Decoder = new Decoder({ refAt })

  pack(admitted: readonly unknown[]): Encoded {
    return this.encoder.encode(admitted, admitted.length)
  }

  unpack(body: Uint8Array, attachments: readonly ArrayBuffer[]): unknown[] {
    return this.decoder.decode(body, attachments)
  }
}

const admitter = new Encoder()

export function admit(payload: unknown, transfer?: readonly ArrayBuffer[]): unknown {
  return admitter.admit(payload, attempt, transfer)
}

export function send(trip: RoundTrip, ...payloads: unknown[]): unknown[] {
  const { bytes, attachments } = trip.pack(
    payloads.map((one) => (one instanceof PackedPayload ? one : admit(one))),
  )
  return trip.unpack(bytes, attachments, payloads.length)
}

/** Builds a frame body from raw bytes. */
export function rawBody(values: readonly number[], text = '', flags = 0): Uint8Array {
  const head = Buffer.alloc(5)
  head.writeUInt8(flags)
  head.writeUInt32LE(head.length + values.length, 1)
  return Buffer.concat([head, Buffer.from(values), Buffer.from(text, 'latin1')])
}
