// Decodes a self-contained MessagePack body into payloads.
import { Unpackr } from 'msgpackr'
import { describeThrown } from '../../runtime/faults/thrown.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { unpack } from './extension.ts'
import { validateMsgpack } from './validate-msgpack.ts'

/** Decoded values share no memory with the body. */
export class Decoder {
  readonly #refAt: (path: string) => unknown
  /** Created on first use. */
  #unpackr: Unpackr | undefined = undefined

  constructor(options: { refAt: (path: string) => unknown }) {
    this.#refAt = options.refAt
  }

  /**
   * Validates the untrusted body, then decodes it.
   * @throws {Fault} `frame-malformed`
   */
  decode(body: Uint8Array, attachments: readonly ArrayBuffer[]): unknown[] {
    try {
      const bytes = readable(body)
      if (bytes[0] !== 0) throw new Error('unknown flags')
      validateMsgpack(bytes)
      // Without `copyBuffers`, binary values would be views into the caller's body.
      this.#unpackr ??= new Unpackr({ mapsAsObjects: true, copyBuffers: true, useRecords: false })
      const list = unpack(this.#unpackr, bytes, { attachments, refAt: this.#refAt })
      if (!Array.isArray(list)) throw new Error('it is not a list')
      return list
    } catch (error) {
      throw malformed(body.byteLength, error)
    }
  }
}

/** msgpackr is fastest on a Buffer. Shared memory is copied so that it cannot change under native code. */
function readable(body: Uint8Array): Buffer {
  const { buffer, byteOffset, byteLength } = body
  return buffer instanceof ArrayBuffer ? Buffer.from(buffer, byteOffset, byteLength) : Buffer.from(body)
}

export function malformed(bytes: number, error: unknown): Fault {
  const { message } = describeThrown(error)
  return new Fault('frame-malformed', `Cannot decode a body of ${bytes} bytes: ${message}`, {
    hint: 'Close the connection: the sender is faulty, malicious or running an incompatible version.',
    cause: error,
  })
}
