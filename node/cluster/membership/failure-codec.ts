// Serializes failure-detector messages for the signal lane, with compact encodings for the frequent ones.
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
/** Tag, `isActing` flag and numeric fields. */
const beatBytes = 2 + beatNumbers.length * 8
const grantBytes = 9

export class FailureCodec {
  readonly #encoder = new Encoder({ isWhole: true })
  readonly #decoder = new Decoder({ refAt: () => undefined })

  encode(message: FailureMessage): Uint8Array {
    if (message.type === 'beat' && message.opinions.length === 0) return encodeHeartbeat(message)
    if (message.type === 'grant') return encodeGrant(message.sequence)
    const admitted = this.#encoder.admit(message, 'send a failure-detector message')
    const { bytes } = this.#encoder.encode([admitted], 1)
    const shaped = new Uint8Array(1 + bytes.byteLength)
    shaped.set(bytes, 1)
    return shaped
  }

  /** @returns undefined if the message is malformed */
  decode(bytes: Uint8Array): FailureMessage | undefined {
    const [shape] = bytes
    if (shape === tags.beat) return decodeHeartbeat(bytes)
    if (shape === tags.grant) return decodeGrant(bytes)
    if (shape !== tags.any) return undefined
    try {
      return readFailureMessage(this.#decoder.decode(bytes.subarray(1), [])[0])
    } catch {
      return undefined
    }
  }
}

function encodeHeartbeat(beat: Heartbeat): Uint8Array {
  const bytes = new Uint8Array(beatBytes)
  const view = new DataView(bytes.buffer)
  bytes[0] = tags.beat
  bytes[1] = beat.isActing ? 1 : 0
  for (const [index, name] of beatNumbers.entries()) view.setFloat64(2 + index * 8, beat[name], true)
  return bytes
}

function decodeHeartbeat(bytes: Uint8Array): FailureMessage | undefined {
  if (bytes.byteLength !== beatBytes || (bytes[1] ?? 2) > 1) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset)
  const numbers = beatNumbers.map((name, index) => [name, view.getFloat64(2 + index * 8, true)])
  const isActing = bytes[1] === 1
  return readFailureMessage({ type: 'beat', isActing, opinions: [], ...Object.fromEntries(numbers) })
}

function encodeGrant(sequence: number): Uint8Array {
  const bytes = new Uint8Array(grantBytes)
  bytes[0] = tags.grant
  new DataView(bytes.buffer).setFloat64(1, sequence, true)
  return bytes
}

function decodeGrant(bytes: Uint8Array): FailureMessage | undefined {
  if (bytes.byteLength !== grantBytes) return undefined
  const sequence = new DataView(bytes.buffer, bytes.byteOffset).getFloat64(1, true)
  return readFailureMessage({ type: 'grant', sequence })
}
