// Validates payloads on send, and encodes them as a self-contained MessagePack body for storage.
import { Packr } from 'msgpackr'
import { Fault } from '../../runtime/faults/fault.ts'
import { PayloadNormalizer } from './normalize.ts'
import { pack } from './extension.ts'
import { plainBytes } from './plain.ts'
import { tagCollections } from './tag-collections.ts'
import type { Addressable } from '../../runtime/protocol/envelope.ts'

/** Largest scratch buffer kept for the next frame, in bytes. */
export const scratchKeptMax = 1_048_576

/** Initial size of the scratch buffer. */
const scratchBytes = 8_192

export interface Encoded {
  /** Valid until the next `encode`. */
  readonly bytes: Uint8Array
  /** Owned by the caller, who transfers them with the frame. */
  readonly attachments: ArrayBuffer[]
}

/** Identifies a message, so that its error text is built only on failure. */
export interface Attempt {
  readonly to: Addressable
  readonly name: string
}

const noTransfer: readonly ArrayBuffer[] = []
const plainMaps = { useRecords: false, variableMapSize: true, useToJSON: false }

export class Encoder {
  readonly #attachFrom: number | undefined
  /** Created on first use, like the scratch buffer: many encoders only validate. */
  #packr: Packr | undefined = undefined
  #scratch = new Uint8Array(0)
  #admittedBytes = 0
  #attachedBytes = 0

  /** @param options.isWhole for stored bodies: inline all binary data except transferred buffers */
  constructor(options?: { isWhole?: boolean }) {
    this.#attachFrom = options?.isWhole === true ? Infinity : undefined
  }

  /** Upper bound on the body size of the last admitted payload, used to close a frame before it grows too large. */
  get admittedBytes(): number {
    return this.#admittedBytes
  }

  /** Attachment size of the last admitted payload. */
  get attachedBytes(): number {
    return this.#attachedBytes
  }

  /**
   * Validates a payload on send and returns the value to pass to `encode`. Plain data is returned as is and read
   * again by `encode`; anything else is copied now.
   * @param attempt the operation for error messages, such as `tell "bank/ada" "deposit"`, or the message
   * @param transfer buffers to detach from the sender instead of copying
   * @throws {Fault} `payload-unencodable` `payload-too-large` `transfer-invalid`
   */
  admit(payload: unknown, attempt: string | Attempt, transfer: readonly ArrayBuffer[] = noTransfer): unknown {
    const bytes = transfer.length === 0 ? fastBytes(payload) : -1
    if (bytes >= 0) {
      this.#admittedBytes = bytes
      this.#attachedBytes = 0
      return payload
    }
    const normalizer = new PayloadNormalizer(attemptText(attempt), transfer, this.#attachFrom)
    const copy = normalizer.normalize(payload)
    this.#admittedBytes = normalizer.bodyBytes
    this.#attachedBytes = normalizer.attachedBytes
    return copy
  }

  /** Like `admit`, for a value that has passed `checkStorable`, is encoded at once, and whose size nobody asks for. */
  admitState(state: unknown, attempt: string): unknown {
    if (fastBytes(state) >= 0) return state
    return (
      tagCollections(state) ?? new PayloadNormalizer(attempt, noTransfer, this.#attachFrom).copyValid(state)
    )
  }

  /**
   * Encodes the first `count` admitted payloads. Encode each only once, because its attachments go to the caller.
   * @throws {Fault} `payload-unencodable` if the payload at `details.index` was mutated after validation;
   * `payload-too-large` if the payloads fail only in combination
   */
  encode(list: readonly unknown[], count: number): Encoded {
    const attachments: ArrayBuffer[] = []
    const row = list.length === count ? list : list.slice(0, count)
    this.#packr ??= new Packr({ ...plainMaps })
    try {
      return { bytes: this.#copied(pack(this.#packr, row, attachments)), attachments }
    } catch (error) {
      throw unpackable(row, error)
    }
  }

  /** Copies the body behind a zero flags byte. msgpackr reuses its buffer for the next `pack` in this thread. */
  #copied(packed: Uint8Array): Uint8Array {
    const size = packed.byteLength + 1
    let buffer = this.#scratch
    if (size > buffer.byteLength) {
      buffer = new Uint8Array(Math.max(size, Math.min(Math.max(size * 2, scratchBytes), scratchKeptMax)))
      if (buffer.byteLength <= scratchKeptMax) this.#scratch = buffer
    }
    buffer[0] = 0
    buffer.set(packed, 1)
    return buffer.subarray(0, size)
  }
}

function attemptText(attempt: string | Attempt): string {
  return typeof attempt === 'string' ? attempt : `send "${attempt.name}" to "${attempt.to.path}"`
}

/** If a getter throws on the fast path, the slow path reports its location. */
function fastBytes(payload: unknown): number {
  try {
    return plainBytes(payload)
  } catch {
    return -1
  }
}

/** Finds the payload that cannot be packed by packing each alone. */
function unpackable(row: readonly unknown[], error: unknown): Fault {
  const index = row.findIndex((payload) => !isPackable(payload))
  if (index >= 0) {
    return new Fault(
      'payload-unencodable',
      `Cannot encode a frame of ${row.length} payloads: number ${index} was changed after it was sent`,
      { hint: 'Do not mutate a payload after sending it, or send a copy.', details: { index }, cause: error },
    )
  }
  return new Fault(
    'payload-too-large',
    `Cannot encode a frame of ${row.length} payloads: their combined size is too large`,
    { hint: 'Put fewer payloads in one frame.', cause: error },
  )
}

function isPackable(payload: unknown): boolean {
  try {
    pack(new Packr({ ...plainMaps }), [payload], [])
    return true
  } catch {
    return false
  }
}
