// A payload in its encoded form, which a main thread copies from one link to another.

/** An object shape, as the lane that the payload came from defined it. */
export interface SourceShape {
  readonly keys: readonly string[]
  /** What `plainBytes` charges for the keys. */
  readonly keyBytes: number
}

/** A copy of a received body, shared by its packed payloads. */
export interface PackedSource {
  readonly tokens: Buffer
  readonly text: string
  readonly shapes: readonly SourceShape[]
}

/** Created only by `BodyReader`, after validation. It defines no shape and has no attachment. */
export class PackedPayload {
  readonly source: PackedSource
  /** Offsets of its first token and its first character. */
  readonly at: number
  readonly textAt: number
  /** Upper bound on its size in any body, like `Encoder.admittedBytes`. */
  readonly bytes: number

  constructor(source: PackedSource, at: number, textAt: number, bytes: number) {
    this.source = source
    this.at = at
    this.textAt = textAt
    this.bytes = bytes
  }
}
