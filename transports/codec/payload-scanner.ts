// Finds the end of an encoded payload and checks its structure, without building its values. Every byte is untrusted.
import { payloadDepthMax } from '../../runtime/protocol/payload.ts'
import { plainBytesMax } from './plain.ts'
import { operandBytes, shortShape, shortText, smallLast, tokens, valueBytes } from './tokens.ts'
import type { SourceShape } from './packed-payload.ts'

export class PayloadScanner {
  /** The results of a successful scan. `at` is the offset after the payload. */
  at = 0
  characters = 0
  /** Counted as `BodyReader` does. */
  values = 0
  /** Counted as `plainBytes` does. */
  bytes = 0
  /** The contents of tagged values are not checked. */
  hasTags = false
  readonly #tokens: Buffer
  readonly #shapes: readonly SourceShape[]

  constructor(source: { readonly tokens: Buffer; readonly shapes: readonly SourceShape[] }) {
    this.#tokens = source.tokens
    this.#shapes = source.shapes
  }

  /** False if the payload defines a shape, has a record without one, may exceed a limit, or is malformed. */
  scan(at: number): boolean {
    this.at = at
    this.characters = this.values = this.bytes = 0
    this.hasTags = false
    if (!this.#row(1, 0) || this.at > this.#tokens.length) return false
    this.bytes += this.characters * 3
    return this.bytes <= plainBytesMax
  }

  #row(length: number, depth: number): boolean {
    const source = this.#tokens
    this.bytes += length * valueBytes
    if (depth > payloadDepthMax || this.bytes > plainBytesMax) return false
    for (let index = 0; index < length; index++) {
      if (this.at >= source.length) return false
      const token = source[this.at++] ?? 0
      if (token <= smallLast) continue
      if (token < shortShape) this.characters += token - shortText
      else if (token < tokens.null) {
        if (!this.#record(token - shortShape, depth)) return false
      } else if (token < tokens.text) this.at += operandBytes[token] ?? 0
      else if (!this.#rare(token, depth)) return false
    }
    return true
  }

  #rare(token: number, depth: number): boolean {
    const operand = this.#operand(token)
    if (operand < 0) return false
    switch (token) {
      case tokens.text:
      case tokens.longText:
        this.characters += operand
        return true
      case tokens.list:
      case tokens.longList:
        this.values += operand + 1
        return this.#row(operand, depth + 1)
      case tokens.shape:
        return this.#record(operand, depth)
      case tokens.tagged:
        return this.#tagged(depth)
      default:
        return false
    }
  }

  /** -1 if the token has none, or the body ends too early. */
  #operand(token: number): number {
    const size = operandBytes[token] ?? 0
    const { at } = this
    this.at += size
    return size === 0 || this.at > this.#tokens.length ? -1 : this.#tokens.readUIntLE(at, size)
  }

  #record(number: number, depth: number): boolean {
    const shape = this.#shapes[number]
    if (shape === undefined) return false
    this.values += shape.keys.length + 1
    this.bytes += shape.keyBytes
    return this.#row(shape.keys.length, depth + 1)
  }

  #tagged(depth: number): boolean {
    this.hasTags = true
    this.values += 2
    if (this.#tokens[this.at] !== tokens.bytes) return this.#row(1, depth + 1)
    this.at++
    const size = this.#operand(tokens.bytes)
    this.at += size
    this.bytes += valueBytes + size
    return size >= 0
  }
}
