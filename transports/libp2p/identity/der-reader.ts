// A sequential reader for untrusted DER.
import { toHex } from '../../../runtime/base/bytes/text-encodings.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { tag } from './der-writer.ts'

/** Bytes of a certificate. */
export const certificateBytesMax: number = 16_384

/**
 * Accepts only canonical DER: definite, minimal lengths and one-byte tags. Nested values are parsed on request, so
 * their depth and number cost nothing until then.
 *
 * All methods throw `certificate-invalid` if the bytes are not of the requested type.
 */
export class DerReader {
  readonly #bytes: Uint8Array
  #at = 0

  /** @throws {Fault} `certificate-invalid` it is longer than `certificateBytesMax` */
  constructor(bytes: Uint8Array) {
    if (bytes.byteLength > certificateBytesMax) {
      throw malformed(`it has ${bytes.byteLength} bytes; the limit is ${certificateBytesMax}`)
    }
    this.#bytes = bytes
  }

  get isEmpty(): boolean {
    return this.#at === this.#bytes.byteLength
  }

  /** The tag of the value that is next; undefined after the last. */
  get nextTag(): number | undefined {
    return this.#bytes[this.#at]
  }

  /** The content of the next value, not copied. */
  read(wanted: number): Uint8Array {
    const { start, end } = this.#header(wanted)
    this.#at = end
    return this.#bytes.subarray(start, end)
  }

  /** The next value with its tag and length, not copied. */
  readWhole(wanted: number): Uint8Array {
    const from = this.#at
    this.read(wanted)
    return this.#bytes.subarray(from, this.#at)
  }

  /** Returns a reader over the contents of the next value. */
  within(wanted: number): DerReader {
    return new DerReader(this.read(wanted))
  }

  /** An object identifier, as the hexadecimal digits of its content. */
  oid(): string {
    const bytes = this.read(tag.oid)
    if (bytes.byteLength === 0) throw malformed('an object identifier is empty')
    return toHex(bytes)
  }

  /** A bit string of whole bytes. */
  bits(): Uint8Array {
    const bytes = this.read(tag.bits)
    if (bytes[0] !== 0) throw malformed('a bit string does not end with a whole byte')
    return bytes.subarray(1)
  }

  /** Reads printable ASCII. */
  ascii(wanted: number): string {
    const bytes = this.read(wanted)
    if (bytes.some((byte) => byte < 0x20 || byte > 0x7e)) throw malformed('a text is not printable ASCII')
    return String.fromCharCode(...bytes)
  }

  /** Milliseconds since 1970. */
  time(): number {
    const isUtc = this.nextTag === tag.utcTime
    const text = this.ascii(isUtc ? tag.utcTime : tag.generalizedTime)
    const whole = isUtc ? `${text < '50' ? '20' : '19'}${text}` : text
    const [, year, month, day, hour, minute, second] =
      /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(whole) ?? []
    const iso = `${year}-${month}-${day}T${hour}:${minute}:${second}.000Z`
    const ms = Date.parse(iso)
    // Date.parse rolls an invalid day over into the next month.
    if (Number.isNaN(ms) || new Date(ms).toISOString() !== iso) throw malformed('a timestamp is invalid')
    return ms
  }

  /** Reads a non-negative integer as hex, without the leading zero byte. */
  integer(): string {
    const bytes = this.read(tag.integer)
    const [first = 0x80, second = 0] = bytes
    const isPadded = first === 0 && bytes.byteLength > 1
    if (first >= 0x80 || (isPadded && second < 0x80)) throw malformed('a number is negative or not minimal')
    return toHex(bytes.subarray(isPadded ? 1 : 0))
  }

  /** Rejects trailing bytes. */
  end(): void {
    if (!this.isEmpty) throw malformed(`it has ${this.#bytes.byteLength - this.#at} trailing bytes`)
  }

  #header(wanted: number): { readonly start: number; readonly end: number } {
    const found = this.nextTag
    if (found !== wanted)
      throw malformed(`expected tag ${wanted} at byte ${this.#at}, found ${found ?? 'none'}`)
    const first = this.#bytes[this.#at + 1]
    if (first === undefined) throw malformed('it is truncated')
    const start = this.#at + 2 + (first < 0x80 ? 0 : first & 0x7f)
    const length = first < 0x80 ? first : this.#longLength(start)
    const end = start + length
    if (end > this.#bytes.byteLength) throw malformed('it is truncated')
    return { start, end }
  }

  /** One or two bytes: nothing here is longer than 65,535. */
  #longLength(start: number): number {
    const digits = this.#bytes.subarray(this.#at + 2, start)
    const [high = 0, low = 0] = digits
    const length = digits.byteLength === 1 ? high : high * 256 + low
    const isMinimal = digits.byteLength === 1 ? length >= 0x80 : digits.byteLength === 2 && length >= 0x100
    if (!isMinimal) throw malformed('a length is not minimal, or too long')
    return length
  }
}

/** The fault for a certificate that cannot be parsed. */
export function malformed(reason: string): Fault {
  return new Fault('certificate-invalid', `Cannot read the certificate: ${reason}`, {
    hint: 'Join the node with a new token to get a certificate for this cluster.',
  })
}
