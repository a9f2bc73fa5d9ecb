// Lossless, human-readable JSON encoding of payloads, including types that JSON lacks. It also runs in browsers.
import { fromBase64, toBase64 } from '../../runtime/base/bytes/text-encodings.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { isRecordedKind } from '../../runtime/faults/fault-source.ts'
import { isTextMark } from '../../runtime/faults/text-mark.ts'
import { setOwn } from '../../runtime/base/own-property.ts'
import { isPath } from '../../runtime/contracts/path.ts'
import { describeThrown } from '../../runtime/faults/thrown.ts'
import { bytesKinds } from './tagged.ts'
import type { FaultRecord } from '../../runtime/faults/fault.ts'
import type { BytesKind } from './tagged.ts'

/** Depth of a value that is written as JSON. It fits a payload of 64 nested Maps, each of which takes three levels. */
export const exactLevelsMax = 256

type IsRef = (value: unknown) => value is { readonly path: string }
type Step = string | number

/** Browsers have none, and receive a Uint8Array instead. */
const nodeBuffer = (
  globalThis as { Buffer?: { from(buffer: ArrayBuffer): unknown; isBuffer(value: unknown): boolean } }
).Buffer

/**
 * Ordinary data stays as it is; the rest is a record with one key: `$undefined` `$number` `$bigint` `$date` `$map` `$set` `$bytes` `$ref`
 * `$fault`, and `$record` for a record that has a key with a `$` in front itself.
 * @throws {TypeError} that names a value that no payload can contain, with the path to it
 */
export function toExactJson(value: unknown, isRef?: IsRef): unknown {
  return new ExactJsonEncoder(isRef).write(value)
}

/** The fault for an error of an encoder. */
export function unencodable(attempt: string, error: unknown): Fault {
  return new Fault('payload-unencodable', `Cannot ${attempt}: ${describeThrown(error).message}`, {
    hint: 'Send plain data, Map, Set, Date, bytes or Faults; functions and class instances cannot be serialized.',
  })
}

class ExactJsonEncoder {
  readonly #isRef: IsRef | undefined
  readonly #steps: Step[] = []

  constructor(isRef: IsRef | undefined) {
    this.#isRef = isRef
  }

  write(value: unknown): unknown {
    switch (typeof value) {
      case 'undefined':
        return { $undefined: true }
      case 'number':
        if (Object.is(value, -0)) return { $number: '-0' }
        return Number.isFinite(value) ? value : { $number: String(value) }
      case 'bigint':
        return { $bigint: String(value) }
      case 'string':
      case 'boolean':
        return value
      case 'object':
        return value === null ? null : this.#object(value)
      default:
        return refuse(this.#steps, `a ${typeof value}`)
    }
  }

  #under(step: Step, value: unknown): unknown {
    if (this.#steps.push(step) >= exactLevelsMax)
      refuse(this.#steps, `cyclic or nested deeper than ${exactLevelsMax} levels`)
    const json = this.write(value)
    this.#steps.pop()
    return json
  }

  #list(members: Iterable<unknown>): unknown[] {
    return Array.from(members, (member, index) => this.#under(index, member))
  }

  #object(value: object): unknown {
    if (Array.isArray(value)) return this.#list(value)
    const prototype = Object.getPrototypeOf(value) as object | null
    // Comparing with `Object.prototype` would refuse the records of another realm.
    if (prototype === null || Object.getPrototypeOf(prototype) === null) return this.#record(value)
    if (this.#isRef?.(value) === true) return { $ref: value.path }
    if (Fault.is(value)) return { $fault: this.#under('$fault', value.toJSON()) }
    if (value instanceof Date) return { $date: dateText(value) }
    if (value instanceof Map) return { $map: this.#list(value) }
    if (value instanceof Set) return { $set: this.#list(value) }
    if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) return bytesToJson(value)
    return refuse(this.#steps, `an instance of ${value.constructor.name}`)
  }

  #record(value: object): unknown {
    const entries = Object.entries(value)
    if (entries.some(([key]) => key.startsWith('$'))) return { $record: this.#list(entries) }
    const record: Record<string, unknown> = {}
    for (const [key, member] of entries) setOwn(record, key, this.#under(key, member))
    return record
  }
}

/** ISO text for four-digit years, otherwise epoch milliseconds; null for an invalid date. */
function dateText(date: Date): string | number | null {
  const ms = date.getTime()
  if (Number.isNaN(ms)) return null
  const text = date.toISOString()
  return /^\d{4}-/.test(text) ? text : ms
}

/** `Date` guesses at other notations, takes a time without an offset as local, and turns 30 February into March. */
function isIsoTime(text: string): boolean {
  const [, day] =
    /^((?:[+-]\d\d)?\d{4}-\d\d-\d\d)(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d))?$/.exec(text) ??
    []
  return day !== undefined && new Date(day).getUTCDate() === Number(day.slice(-2))
}

function bytesToJson(value: ArrayBufferView | ArrayBuffer): unknown {
  const bytes = ArrayBuffer.isView(value)
    ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
    : new Uint8Array(value)
  const kind = kindOf(value)
  return kind === 'Uint8Array' ? { $bytes: toBase64(bytes) } : { $bytes: toBase64(bytes), as: kind }
}

function kindOf(value: ArrayBufferView | ArrayBuffer): BytesKind {
  if (nodeBuffer?.isBuffer(value) === true) return 'Buffer'
  const name = Object.prototype.toString.call(value).slice('[object '.length, -1)
  return bytesKinds.find((kind) => kind === name) ?? 'ArrayBuffer'
}

function refuse(steps: readonly Step[], what: string): never {
  const path = steps.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`)).join('')
  throw new TypeError(`$${path.slice(0, 120)} is ${what}`)
}

/**
 * Inverse of `toExactJson`.
 * @param refAt makes a ref of a path
 * @throws {TypeError} that says what is wrong, with the path to it
 */
export function fromExactJson(json: unknown, refAt: (path: string) => unknown): unknown {
  return new ExactJsonDecoder(refAt).read(json)
}

class ExactJsonDecoder {
  readonly #refAt: (path: string) => unknown
  readonly #steps: Step[] = []

  constructor(refAt: (path: string) => unknown) {
    this.#refAt = refAt
  }

  read(json: unknown): unknown {
    if (typeof json !== 'object' || json === null) return json
    if (this.#steps.length >= exactLevelsMax) this.#refuse(`nested deeper than ${exactLevelsMax} levels`)
    if (Array.isArray(json)) return json.map((member, index) => this.#under(index, member))
    const entries = Object.entries(json)
    const [[mark, content] = ['', undefined]] = entries
    return mark.startsWith('$') ? this.#special(mark, content, entries) : this.#record(entries)
  }

  #under(step: Step, json: unknown): unknown {
    this.#steps.push(step)
    const value = this.read(json)
    this.#steps.pop()
    return value
  }

  #record(entries: readonly (readonly [string, unknown])[]): Record<string, unknown> {
    const record: Record<string, unknown> = {}
    for (const [key, member] of entries) {
      setOwn(record, key, this.#under(key, member))
    }
    return record
  }

  #special(mark: string, content: unknown, entries: readonly [string, unknown][]): unknown {
    const isBytes = mark === '$bytes'
    if (entries.length > (isBytes ? 2 : 1)) this.#refuse(`"${mark}" with extra keys`)
    switch (mark) {
      case '$undefined':
        return undefined
      case '$number':
        return this.#number(content)
      case '$bigint':
        return this.#bigint(content)
      case '$date':
        return this.#date(content)
      case '$map':
        return new Map(this.#pairs(mark, content))
      case '$set':
        return new Set(this.#list(mark, content).map((member, index) => this.#under(index, member)))
      case '$record':
        return this.#escapedRecord(this.#pairs(mark, content))
      case '$bytes':
        return this.#bytes(content, entries[1])
      case '$ref':
        return this.#ref(content)
      case '$fault':
        return this.#fault(this.#under(mark, content))
      default:
        return this.#refuse(`"${mark}", an unknown tag`)
    }
  }

  #number(content: unknown): number {
    if (content === 'NaN' || content === 'Infinity' || content === '-Infinity' || content === '-0') {
      return Number(content)
    }
    return this.#refuse('not NaN, Infinity, -Infinity or -0')
  }

  #bigint(content: unknown): bigint {
    if (typeof content === 'string' && /^-?\d+$/.test(content)) return BigInt(content)
    return this.#refuse('not an integer string')
  }

  #date(content: unknown): Date {
    if (content === null) return new Date(NaN)
    const isExact = typeof content === 'number' || (typeof content === 'string' && isIsoTime(content))
    const date = new Date(isExact ? content : NaN)
    return Number.isNaN(date.getTime())
      ? this.#refuse('not a date such as 2026-01-31 or 2026-01-31T09:30:00Z')
      : date
  }

  #list(mark: string, content: unknown): readonly unknown[] {
    return Array.isArray(content) ? content : this.#refuse(`"${mark}" without a list`)
  }

  #pairs(mark: string, content: unknown): [unknown, unknown][] {
    return this.#list(mark, content).map((pair, index) => {
      if (!Array.isArray(pair) || pair.length !== 2) return this.#refuse(`"${mark}" with an invalid pair`)
      const [key, member] = this.#under(index, pair) as [unknown, unknown]
      return [key, member]
    })
  }

  /** A record with keys that start with `$`. */
  #escapedRecord(pairs: readonly [unknown, unknown][]): Record<string, unknown> {
    const record: Record<string, unknown> = {}
    for (const [key, member] of pairs) {
      if (typeof key !== 'string') return this.#refuse('an invalid key')
      setOwn(record, key, member)
    }
    return record
  }

  #bytes(content: unknown, more: readonly [string, unknown] | undefined): unknown {
    const isText = typeof content === 'string' && /^[A-Za-z\d+/]*={0,2}$/.test(content)
    if (!isText || content.length % 4 !== 0) return this.#refuse('not base64')
    const [key, name] = more ?? ['as', 'Uint8Array']
    const kind = key === 'as' ? bytesKinds.find((known) => known === name) : undefined
    if (kind === undefined) return this.#refuse('bytes of no known kind')
    return this.#view(kind, fromBase64(content).buffer)
  }

  #view(kind: BytesKind, buffer: ArrayBuffer): unknown {
    if (kind === 'ArrayBuffer') return buffer
    if (kind === 'Buffer') return nodeBuffer?.from(buffer) ?? new Uint8Array(buffer)
    if (kind === 'DataView') return new DataView(buffer)
    const View = globalThis[kind]
    if (buffer.byteLength % View.BYTES_PER_ELEMENT !== 0)
      return this.#refuse('not a multiple of the element size')
    return new View(buffer)
  }

  #ref(content: unknown): unknown {
    return typeof content === 'string' && isPath(content) ? this.#refAt(content) : this.#refuse('not a path')
  }

  #fault(value: unknown): Fault {
    const { code, message, hint, details, outcome, cause, kind, textMark } = Object(value) as Record<
      string,
      unknown
    >
    const texts = [code, message, hint]
    if (!texts.every((text) => typeof text === 'string')) return this.#refuse('not a fault')
    const thrown = Object(cause) as Record<string, unknown>
    const isCause = typeof thrown['name'] === 'string' && typeof thrown['message'] === 'string'
    return Fault.from({
      code: code as string,
      message: message as string,
      hint: hint as string,
      ...(outcome === 'unknown' ? { outcome } : {}),
      ...(isRecordedKind(kind) ? { kind } : {}),
      ...(isTextMark(textMark) ? { textMark } : {}),
      // Fault.from makes details of any record.
      ...(details === undefined ? {} : { details: Object(details) as NonNullable<FaultRecord['details']> }),
      ...(isCause ? { cause: cause as NonNullable<FaultRecord['cause']> } : {}),
    })
  }

  #refuse(what: string): never {
    return refuse(this.#steps, what)
  }
}
