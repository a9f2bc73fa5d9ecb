// Serializes failure-detector messages for the signal lane, with compact encodings for the frequent ones.
import { ByteReader } from '../../../runtime/base/bytes/byte-reader.ts'
import { ByteWriter } from '../../../runtime/base/bytes/byte-writer.ts'
import { Decoder } from '../../../transports/codec/decoder.ts'
import { Encoder } from '../../../transports/codec/encoder.ts'
import { readFailureMessage } from '../../../runtime/cluster/failure/read-failure-message.ts'
import type { Heartbeat, FailureMessage } from '../../../runtime/cluster/failure/failure-message.ts'

/**
 * Format tag in the first byte. With 100 nodes each receives 500 heartbeats per second, most of them without
 * suspicions.
 */
const tags = { any: 0, beat: 1, grant: 2 } as const
const beatNumbers = ['member', 'sequence', 'view', 'lagMs', 'heard', 'heardMs'] as const

export class FailureCodec {
  readonly #encoder = new Encoder({ isWhole: true })
  readonly #decoder = new Decoder({ refAt: () => undefined })

  encode(message: FailureMessage): Uint8Array {
    if (message.type === 'beat' && message.opinions.length === 0) return encodeHeartbeat(message)
    if (message.type === 'grant') return new ByteWriter().byte(tags.grant).float(message.sequence).done()
    const admitted = this.#encoder.admit(message, 'send a failure-detector message')
    const { bytes } = this.#encoder.encode([admitted], 1)
    return new ByteWriter().byte(tags.any).raw(bytes).done()
  }

  /** @returns undefined if the message is malformed */
  decode(bytes: Uint8Array): FailureMessage | undefined {
    const reader = new ByteReader(bytes)
    const shape = reader.byte()
    if (shape === tags.beat) return decodeHeartbeat(reader)
    if (shape === tags.grant) return decodeGrant(reader)
    if (shape !== tags.any) return undefined
    try {
      return readFailureMessage(this.#decoder.decode(bytes.subarray(1), [])[0])
    } catch {
      return undefined
    }
  }
}

function encodeHeartbeat(beat: Heartbeat): Uint8Array {
  const writer = new ByteWriter().byte(tags.beat).byte(beat.isActing ? 1 : 0)
  for (const name of beatNumbers) writer.float(beat[name])
  return writer.done()
}

function decodeHeartbeat(reader: ByteReader): FailureMessage | undefined {
  const isActing = reader.flag()
  const numbers = Object.fromEntries(beatNumbers.map((name) => [name, reader.float()]))
  return reader.isDone ? readFailureMessage({ type: 'beat', isActing, opinions: [], ...numbers }) : undefined
}

function decodeGrant(reader: ByteReader): FailureMessage | undefined {
  const sequence = reader.float()
  return reader.isDone ? readFailureMessage({ type: 'grant', sequence }) : undefined
}
