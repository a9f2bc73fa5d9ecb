// Decodes the output of `BodyWriter` in one pass, treating every byte as untrusted.
import { malformed } from './decoder.ts'
import { decodeTagged } from './decode-tagged.ts'
import { PackedPayload } from './packed-payload.ts'
import { PayloadScanner } from './payload-scanner.ts'
import { plainBytesMax } from './plain.ts'
import { isForbiddenKey } from './tagged.ts'
import {
  bodyDepthMax,
  bodyHeadBytes,
  bodyValuesMax,
  resetFlag,
  shapeKeysMax,
  shapesMax,
  shortShape,
  shortText,
  smallLast,
  tokens,
  valueBytes,
  wideFlag,
} from './tokens.ts'
import type { DecodeContext } from './decode-tagged.ts'
import type { PackedSource, SourceShape } from './packed-payload.ts'

/** Characters decoded at once. Payload strings are slices of a block, so a retained string pins at most this many. */
const blockMax = 4_096
/**
 * Uses of a shape before a factory is compiled for it. The threshold grows with each factory, because compiling
 * costs as much as decoding hundreds of records and a sender can define shapes cheaply.
 */
const makerRecordsMin = 32

interface Shape extends SourceShape {
  records: number
  make: RecordFactory | undefined
}

type RecordFactory = (value: () => unknown) => object

const emptyBuffer = Buffer.alloc(0)
const emptyView = new DataView(emptyBuffer.buffer, 0, 0)

export class BodyReader {
  readonly #refAt: (path: string) => unknown
  #shapes: Shape[] = []
  #factoryCount = 0
  /** After a malformed body, decoding fails until the writer resets the shapes. */
  #needsReset = false
  #bytes: Buffer = emptyBuffer
  #view: DataView = emptyView
  #at = 0
  #end = 0
  #isWide = false
  #block = ''
  #blockAt = 0
  /** Byte offset of the end of the block. */
  #textAt = 0
  #depth = 0
  #values = 0
  #context: DecodeContext
  /** Passed to compiled factories. */
  readonly #next: () => unknown = () => this.#value()

  constructor(options: { refAt: (path: string) => unknown }) {
    this.#refAt = options.refAt
    this.#context = { attachments: [], refAt: this.#refAt }
  }

  /**
   * @param count how many payloads there must be
   * @param isRelayed selects the payloads to return as a `PackedPayload` where possible. They are validated too.
   * @throws {Fault} `frame-malformed`
   */
  decode(
    body: Uint8Array,
    attachments: readonly ArrayBuffer[],
    count: number,
    isRelayed?: (index: number) => boolean,
  ): unknown[] {
    try {
      this.#begin(body)
      this.#context = { attachments, refAt: this.#refAt }
      const isPlain = isRelayed === undefined || body.byteLength > plainBytesMax
      const payloads = isPlain ? this.#row(count) : this.#packedRow(count, isRelayed)
      const isAll = this.#at === this.#end && this.#textAt === body.byteLength
      if (!isAll || this.#blockAt !== this.#block.length) throw new Error('it has trailing data')
      return payloads
    } catch (error) {
      this.#needsReset = true
      throw malformed(body.byteLength, error)
    } finally {
      // Do not retain the caller's buffer.
      this.#bytes = emptyBuffer
      this.#view = emptyView
    }
  }

  #begin({ buffer, byteOffset, byteLength }: Uint8Array): void {
    if (byteLength < bodyHeadBytes) throw new Error('the header is missing')
    // Buffer takes shared memory as well.
    this.#bytes = Buffer.from(buffer as ArrayBuffer, byteOffset, byteLength)
    this.#view = new DataView(buffer, byteOffset, byteLength)
    const flags = this.#view.getUint8(0)
    if (flags > (resetFlag | wideFlag)) throw new Error('it has unknown flags')
    if ((flags & resetFlag) !== 0) {
      this.#shapes = []
      this.#needsReset = false
    }
    if (this.#needsReset) throw new Error('an earlier body was malformed')
    this.#isWide = (flags & wideFlag) !== 0
    this.#at = bodyHeadBytes
    this.#end = this.#view.getUint32(1, true)
    if (this.#end < bodyHeadBytes || this.#end > byteLength)
      throw new Error('the text offset is out of bounds')
    if (this.#isWide && (byteLength - this.#end) % 2 !== 0)
      throw new Error('its text ends in half a character')
    this.#textAt = this.#end
    this.#block = ''
    this.#blockAt = 0
    this.#depth = 0
    this.#values = 0
  }

  #packedRow(count: number, isRelayed: (index: number) => boolean): unknown[] {
    const row: unknown[] = []
    let source: PackedSource | undefined
    let scanner: PayloadScanner | undefined
    for (let index = 0; index < count; index++) {
      if (isRelayed(index)) {
        source ??= this.#copyBody()
        scanner ??= new PayloadScanner(source)
        row.push(this.#packed(source, scanner))
      } else row.push(this.#value())
    }
    return row
  }

  #copyBody(): PackedSource {
    return {
      tokens: Buffer.from(this.#bytes.subarray(0, this.#end)),
      text: this.#bytes.toString(this.#isWide ? 'utf16le' : 'latin1', this.#end),
      shapes: this.#shapes,
    }
  }

  /** Decodes what the scanner does not accept, so that only the decoder reports a malformed body. */
  #packed(source: PackedSource, scanner: PayloadScanner): unknown {
    const at = this.#at
    const width = this.#isWide ? 2 : 1
    const textAt = (this.#textAt - this.#end) / width - (this.#block.length - this.#blockAt)
    if (!scanner.scan(at)) return this.#value()
    const textTo = textAt + scanner.characters
    if (textTo > source.text.length || this.#values + scanner.values > bodyValuesMax) return this.#value()
    if (scanner.hasTags) {
      // Only decoding validates a tagged value.
      const value = this.#value()
      if (this.#context.attachments.length > 0) return value
    } else {
      this.#at = scanner.at
      this.#values += scanner.values
      this.#skipText(scanner.characters, this.#end + textTo * width)
    }
    return new PackedPayload(source, at, textAt, scanner.bytes)
  }

  #skipText(length: number, endAt: number): void {
    this.#blockAt += length
    if (this.#blockAt <= this.#block.length) return
    this.#block = ''
    this.#blockAt = 0
    this.#textAt = endAt
  }

  #value(): unknown {
    if (this.#at >= this.#end) throw tooShort()
    const token = this.#bytes[this.#at++] ?? 0
    if (token <= smallLast) return token
    if (token < shortShape) return this.#text(token - shortText)
    if (token < tokens.null) return this.#record(token - shortShape)
    switch (token) {
      case tokens.null:
        return null
      case tokens.undefined:
        return undefined
      case tokens.false:
        return false
      case tokens.true:
        return true
      case tokens.int16:
        return this.#view.getInt16(this.#advance(2), true)
      case tokens.int32:
        return this.#view.getInt32(this.#advance(4), true)
      case tokens.float:
        return this.#view.getFloat64(this.#advance(8), true)
      default:
        return this.#rare(token)
    }
  }

  #rare(token: number): unknown {
    switch (token) {
      case tokens.bigint:
        return this.#view.getBigInt64(this.#advance(8), true)
      case tokens.text:
        return this.#text(this.#byte())
      case tokens.longText:
        return this.#text(this.#word())
      case tokens.list:
        return this.#list(this.#byte())
      case tokens.longList:
        return this.#list(this.#word())
      case tokens.shape:
        return this.#record(this.#view.getUint16(this.#advance(2), true))
      case tokens.newShape:
        return this.#record(this.#defineShape(this.#byte()))
      case tokens.loose:
        return this.#loose(this.#word())
      case tokens.tagged:
        return this.#tagged(this.#byte())
      default:
        throw new Error(`unexpected token 0x${token.toString(16)}`)
    }
  }

  /** Advances by `bytes` and returns the previous offset. */
  #advance(bytes: number): number {
    const at = this.#at
    if (bytes > this.#end - at) throw tooShort()
    this.#at = at + bytes
    return at
  }

  #byte(): number {
    return this.#view.getUint8(this.#advance(1))
  }

  #word(): number {
    return this.#view.getUint32(this.#advance(4), true)
  }

  #text(length: number): string {
    const from = this.#blockAt
    const to = from + length
    if (to > this.#block.length) return this.#textFromNextBlock(length)
    this.#blockAt = to
    return this.#wellFormed(this.#block.slice(from, to))
  }

  /** Starts a new block for a string that overruns the current one. Long strings are decoded separately. */
  #textFromNextBlock(length: number): string {
    const width = this.#isWide ? 2 : 1
    const bytes = this.#bytes.byteLength
    const from = this.#textAt - (this.#block.length - this.#blockAt) * width
    const to = from + length * width
    if (to > bytes) throw tooShort()
    const isAlone = length > blockMax / 4
    this.#textAt = isAlone ? to : Math.min(from + blockMax * width, bytes)
    const text = this.#bytes.toString(this.#isWide ? 'utf16le' : 'latin1', from, this.#textAt)
    this.#block = isAlone ? '' : text
    this.#blockAt = isAlone ? 0 : length
    return this.#wellFormed(text.slice(0, length))
  }

  /** Replaces lone surrogates, which could not be encoded again. */
  #wellFormed(text: string): string {
    return this.#isWide ? text.toWellFormed() : text
  }

  /** Each value takes a byte at least. */
  #enter(values: number): void {
    this.#values += values + 1
    if (values > this.#end - this.#at) throw new Error('a list or record is longer than the remaining bytes')
    if (this.#values > bodyValuesMax) throw new Error(`it has more than ${bodyValuesMax} values`)
    this.#depth++
    if (this.#depth > bodyDepthMax) throw new Error(`it is nested deeper than ${bodyDepthMax} levels`)
  }

  #row(length: number): unknown[] {
    const row: unknown[] = []
    for (let index = 0; index < length; index++) row.push(this.#value())
    return row
  }

  #list(length: number): unknown[] {
    this.#enter(length)
    const list = this.#row(length)
    this.#depth--
    return list
  }

  #record(number: number): object {
    const shape = this.#shapes[number]
    if (shape === undefined) throw new Error(`unknown shape ${number}`)
    this.#enter(shape.keys.length)
    const record = shape.make === undefined ? this.#buildRecord(shape) : shape.make(this.#next)
    this.#depth--
    return record
  }

  #buildRecord(shape: Shape): object {
    const record: Record<string, unknown> = {}
    for (const key of shape.keys) record[key] = this.#value()
    shape.records++
    if (shape.records === makerRecordsMin * (this.#factoryCount + 1)) {
      shape.make = compileFactory(shape.keys)
      this.#factoryCount++
    }
    return record
  }

  #defineShape(length: number): number {
    if (length > shapeKeysMax || this.#shapes.length === shapesMax)
      throw new Error('too many shapes or shape keys')
    const keys = Array.from({ length }, () => this.#key())
    const keyBytes = keys.reduce((sum, key) => sum + valueBytes + key.length * 3, 0)
    this.#shapes.push({ keys, keyBytes, records: 0, make: undefined })
    return this.#shapes.length - 1
  }

  #key(): string {
    const key = this.#value()
    if (typeof key !== 'string' || isForbiddenKey(key)) throw new Error('it has a forbidden key')
    return key
  }

  #loose(size: number): object {
    this.#enter(size * 2)
    const record: Record<string, unknown> = {}
    for (let index = 0; index < size; index++) {
      const key = this.#key()
      record[key] = this.#value()
    }
    this.#depth--
    return record
  }

  #tagged(tag: number): unknown {
    this.#enter(1)
    const isBytes = this.#bytes[this.#at] === tokens.bytes
    const value = isBytes ? this.#raw() : this.#value()
    this.#depth--
    return decodeTagged([tag, value], this.#context)
  }

  #raw(): Uint8Array {
    this.#advance(1)
    const size = this.#word()
    const { buffer, byteOffset } = this.#bytes
    return new Uint8Array(buffer, byteOffset + this.#advance(size), size)
  }
}

/** Only identifier-like keys may appear in generated code, to prevent injection. */
const plainKey = /^[A-Za-z_]\w{0,63}$/

function compileFactory(keys: readonly string[]): RecordFactory | undefined {
  if (!keys.every((key) => plainKey.test(key))) return undefined
  const members = keys.map((key) => `"${key}":value()`)
  try {
    // oxlint-disable-next-line typescript/no-implied-eval
    return new Function('value', `return{${members.join()}}`) as RecordFactory
  } catch {
    // Code generation from strings is disabled.
    return undefined
  }
}

function tooShort(): Error {
  return new Error('it ends too early')
}
