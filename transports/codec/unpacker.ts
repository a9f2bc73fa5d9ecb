// Restores the value of a payload that was prepared for a link but stays in this thread.
import { BodyReader } from './body-reader.ts'
import { BodyWriter } from './body-writer.ts'

export class Unpacker {
  readonly #writer = new BodyWriter()
  readonly #reader: BodyReader

  constructor(options: { refAt: (path: string) => unknown }) {
    this.#reader = new BodyReader(options)
  }

  /** @param payload a `PackedPayload`, or a result of `Encoder.admit` */
  unpack(payload: unknown): unknown {
    const { bytes, attachments } = this.#writer.encode([payload], 1)
    return this.#reader.decode(bytes, attachments, 1)[0]
  }
}
