// Encodes the payloads of a lane's frames. Each object shape (list of keys) is sent once; later objects send only
// values.
import { Fault } from '../../runtime/faults/fault.ts'
import { PackedPayload } from './packed-payload.ts'
import { ShapeCache } from './shape-cache.ts'
import { firstBytesTag, Tagged } from './tagged.ts'
import {
  bodyDepthMax,
  bodyHeadBytes,
  operandBytes,
  resetFlag,
  shortShape,
  shortShapeLast,
  shortText,
  shortTextLast,
  smallLast,
  tokens,
  valueBytes,
  wideFlag,
} from './tokens.ts'
import type { Encoded } from './encoder.ts'
import type { PackedSource } from './packed-payload.ts'
import type { Shape } from './shape-cache.ts'
import type { Bytes } from './tagged.ts'

/** Largest scratch buffer kept for the next frame, in bytes. */
export const scratchKeptMax = 1_048_576
/** Initial size of the scratch buffer. */
const scratchBytes = 8_192

const emptyBuffer = Buffer.alloc(0)
const emptyView = new DataView(emptyBuffer.buffer, 0, 0)
const wide = /[\u0100-\uFFFF]/

export class BodyWriter {
  readonly #shapes = new ShapeCache()
  #bytes: Buffer = emptyBuffer
  /** The length of `#bytes`; `byteLength` is slower to read. */
  #capacity = 0
  #view: DataView = emptyView
  #at = 0
  /** All strings, concatenated: one long string encodes and decodes much faster than many short ones. */
  #text = ''
  /** Records of this frame so far. */
  #position = 0
  #depth = 0
  #isReset = false
  #attachments: ArrayBuffer[] = []
  /** In the source of the packed payload being copied: the next token, and the text that is not appended yet. */
  #sourceAt = 0
  #sourceTextFrom = 0
  #sourceTextTo = 0

  /**
   * Encodes the first `count` payloads, each packed or returned by `Encoder.admit`. All frames must reach the same
   * reader, in order. The caller owns the attachments.
   * @throws {Fault} `payload-unencodable` if a payload was mutated after validation. Nothing was encoded: remove
   * the payload at `details.index` and retry.
   */
  encode(list: readonly unknown[], count: number): Encoded {
    if (this.#shapes.needsReset) this.#resetShapes()
    this.#at = bodyHeadBytes
    this.#position = 0
    this.#attachments = []
    let index = 0
    try {
      for (; index < count; index++) {
        const payload = list[index]
        if (payload instanceof PackedPayload) this.#copy(payload)
        else this.#value(payload)
      }
    } catch (cause) {
      // The reader will never see the shapes defined in this frame.
      this.#resetShapes()
      this.#depth = 0
      this.#text = ''
      throw mutatedFault(index, count, cause)
    }
    return { bytes: this.#finishBody(), attachments: this.#attachments }
  }

  #resetShapes(): void {
    this.#shapes.reset()
    this.#isReset = true
  }

  /** Writes the header and appends the text section. */
  #finishBody(): Uint8Array {
    const text = this.#text
    const textAt = this.#at
    const isWide = wide.test(text)
    const bytes = textAt + (isWide ? text.length * 2 : text.length)
    this.#reserve(bytes - textAt)
    const whole = this.#bytes
    whole[0] = (this.#isReset ? resetFlag : 0) | (isWide ? wideFlag : 0)
    this.#view.setUint32(1, textAt, true)
    whole.write(text, textAt, isWide ? 'utf16le' : 'latin1')
    if (this.#capacity > scratchKeptMax) {
      this.#bytes = emptyBuffer
      this.#capacity = 0
    }
    this.#text = ''
    this.#isReset = false
    this.#shapes.endFrame()
    // Not a Buffer, whose `slice` does not copy.
    return new Uint8Array(whole.buffer, 0, bytes)
  }

  #value(value: unknown): void {
    if (this.#at + valueBytes > this.#capacity) this.#reserve(valueBytes)
    // Not a `switch`, which V8 compiles to a call and string comparisons.
    if (typeof value === 'string') {
      this.#text += value
      this.#sized(value.length, shortText, shortTextLast, tokens.text)
    } else if (typeof value === 'number') this.#number(value)
    else if (value === null) this.#byte(tokens.null)
    else if (typeof value === 'object') this.#object(value)
    else if (typeof value === 'boolean') this.#byte(value ? tokens.true : tokens.false)
    else if (value === undefined) this.#byte(tokens.undefined)
    else if (typeof value === 'bigint') {
      this.#byte(tokens.bigint)
      this.#view.setBigInt64(this.#at, value, true)
      this.#at += 8
    } else throw new TypeError(`a ${typeof value} cannot be packed`)
  }

  #byte(byte: number): void {
    this.#bytes[this.#at++] = byte
  }

  #word(word: number): void {
    this.#view.setUint32(this.#at, word, true)
    this.#at += 4
  }

  /** Writes the size inside the token, in one byte after `long`, or in four bytes after `long + 1`. */
  #sized(size: number, short: number, shortMax: number, long: number): void {
    if (size <= shortMax) this.#byte(short + size)
    else if (size <= 0xff) {
      this.#byte(long)
      this.#byte(size)
    } else {
      this.#byte(long + 1)
      this.#word(size)
    }
  }

  #number(value: number): void {
    if ((value | 0) !== value) {
      this.#byte(tokens.float)
      this.#view.setFloat64(this.#at, value, true)
      this.#at += 8
    } else if (value >= 0 && value <= smallLast) this.#byte(value)
    else if (value >= -0x8000 && value <= 0x7fff) {
      this.#byte(tokens.int16)
      this.#view.setInt16(this.#at, value, true)
      this.#at += 2
    } else {
      this.#byte(tokens.int32)
      this.#word(value)
    }
  }

  #object(value: object): void {
    this.#depth++
    if (this.#depth > bodyDepthMax) throw new RangeError(`it is nested deeper than ${bodyDepthMax} levels`)
    if (Array.isArray(value)) this.#list(value)
    else if (value instanceof Tagged) this.#tagged(value)
    // Validated as a plain object. If it was mutated since, it still arrives as one.
    else this.#record(value as Record<string, unknown>)
    this.#depth--
  }

  #list(list: readonly unknown[]): void {
    const { length } = list
    this.#sized(length, 0, -1, tokens.list)
    for (let index = 0; index < length; index++) this.#value(list[index])
  }

  #record(record: Record<string, unknown>): void {
    const position = this.#position++
    const shapes = this.#shapes
    const before = shapes.previousAt(position)
    if (before !== undefined && this.#tryWriteWithShape(record, before)) return
    const known = shapes.count
    const shape = shapes.find(record, position)
    if (shape === undefined) return this.#loose(record)
    if (shape.number < known) this.#shape(shape.number)
    else this.#defineShape(shape)
    for (const key of shape.keys) this.#value(record[key])
  }

  /** Speculatively writes a record with the given shape. Rolls back and returns false if the keys differ. */
  #tryWriteWithShape(record: Record<string, unknown>, { keys, number }: Shape): boolean {
    const at = this.#at
    const text = this.#text
    const position = this.#position
    const known = this.#shapes.count
    const attached = this.#attachments.length
    this.#shape(number)
    let index = 0
    let isOther = false
    for (const key in record) {
      isOther = keys[index] !== key
      if (isOther) break
      this.#value(record[key])
      index++
    }
    if (!isOther && index === keys.length) return true
    this.#at = at
    this.#text = text
    this.#position = position
    this.#attachments.length = attached
    // Shapes defined by nested values are rolled back too.
    if (this.#shapes.count > known) this.#shapes.rollBack(known)
    return false
  }

  #shape(number: number): void {
    if (number <= shortShapeLast) return this.#byte(shortShape + number)
    this.#byte(tokens.shape)
    this.#view.setUint16(this.#at, number, true)
    this.#at += 2
  }

  #defineShape({ keys }: Shape): void {
    this.#byte(tokens.newShape)
    this.#byte(keys.length)
    for (const key of keys) this.#value(key)
  }

  #loose(record: Record<string, unknown>): void {
    const keys = Object.keys(record)
    this.#byte(tokens.loose)
    this.#word(keys.length)
    for (const key of keys) {
      this.#value(key)
      this.#value(record[key])
    }
  }

  #tagged({ tag, value }: Tagged): void {
    this.#byte(tokens.tagged)
    this.#byte(tag)
    if (tag < firstBytesTag) return this.#value(value)
    // Tags from `firstBytesTag` up always hold `Bytes`.
    const { buffer, offset, size, isAttached } = value as Bytes
    if (isAttached) return this.#value([this.#attach(buffer), offset, size])
    this.#reserve(valueBytes + size)
    this.#byte(tokens.bytes)
    this.#word(size)
    this.#bytes.set(new Uint8Array(buffer, offset, size), this.#at)
    this.#at += size
  }

  #attach(buffer: ArrayBuffer): number {
    const known = this.#attachments.indexOf(buffer)
    return known < 0 ? this.#attachments.push(buffer) - 1 : known
  }

  /** Copies the tokens and the text. Only the shape ids change, because each lane has its own. */
  #copy({ source, at, textAt, bytes }: PackedPayload): void {
    if (this.#at + bytes + valueBytes > this.#capacity) this.#reserve(bytes + valueBytes)
    this.#sourceAt = at
    this.#sourceTextFrom = this.#sourceTextTo = textAt
    this.#copyRow(source, 1)
    this.#copyText(source)
  }

  #copyRow(source: PackedSource, length: number): void {
    const from = source.tokens
    const to = this.#bytes
    for (let index = 0; index < length; index++) {
      const token = from[this.#sourceAt++] ?? 0
      if (token < shortShape) {
        to[this.#at++] = token
        if (token > smallLast) this.#sourceTextTo += token - shortText
      } else if (token < tokens.null) this.#copyRecord(source, token - shortShape)
      else if (token === tokens.shape) {
        this.#sourceAt += 2
        this.#copyRecord(source, from.readUInt16LE(this.#sourceAt - 2))
      } else {
        const size = operandBytes[token] ?? 0
        to[this.#at++] = token
        for (let left = size; left > 0; left--) to[this.#at++] = from[this.#sourceAt++] ?? 0
        if (token >= tokens.text)
          this.#copyContents(source, token, from.readUIntLE(this.#sourceAt - size, size))
      }
    }
  }

  #copyContents(source: PackedSource, token: number, operand: number): void {
    if (token <= tokens.longText) this.#sourceTextTo += operand
    else if (token === tokens.bytes) {
      this.#at += source.tokens.copy(this.#bytes, this.#at, this.#sourceAt, this.#sourceAt + operand)
      this.#sourceAt += operand
    } else this.#copyRow(source, token === tokens.tagged ? 1 : operand)
  }

  #copyRecord(source: PackedSource, number: number): void {
    const keys = source.shapes[number]?.keys ?? []
    const known = this.#shapes.count
    const shape = this.#shapes.findByKeys(keys)
    if (shape === undefined) return this.#copyLoose(source, keys)
    if (shape.number < known) this.#shape(shape.number)
    else {
      this.#copyText(source)
      this.#defineShape(shape)
    }
    this.#copyRow(source, keys.length)
  }

  #copyLoose(source: PackedSource, keys: readonly string[]): void {
    this.#byte(tokens.loose)
    this.#word(keys.length)
    for (const key of keys) {
      this.#copyText(source)
      this.#value(key)
      this.#copyRow(source, 1)
    }
  }

  #copyText({ text }: PackedSource): void {
    this.#text += text.slice(this.#sourceTextFrom, this.#sourceTextTo)
    this.#sourceTextFrom = this.#sourceTextTo
  }

  #reserve(bytes: number): void {
    const needed = this.#at + bytes
    const old = this.#bytes
    if (needed <= old.byteLength) return
    this.#bytes = Buffer.allocUnsafeSlow(Math.max(needed, old.byteLength * 2, scratchBytes))
    this.#capacity = this.#bytes.byteLength
    this.#view = new DataView(this.#bytes.buffer)
    old.copy(this.#bytes, 0, 0, this.#at)
  }
}

function mutatedFault(index: number, count: number, cause: unknown): Fault {
  return new Fault(
    'payload-unencodable',
    `Cannot encode a frame of ${count} payloads: number ${index} was changed after it was sent`,
    { hint: 'Do not mutate a payload after sending it, or send a copy.', details: { index }, cause },
  )
}
