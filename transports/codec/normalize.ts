// The codec's slow path: validates a payload as strict mode does and copies it, tagging each special value.
import { types } from 'node:util'
import { keyStep } from '../../runtime/faults/escape.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { isPath } from '../../runtime/contracts/path.ts'
import { findPayloadProblem } from '../../runtime/protocol/payload.ts'
import { isRef } from '../../runtime/messaging/ref.ts'
import { PayloadAttachments, payloadBytesMax } from './attachments.ts'
import { plainBytes, recordKeysMax } from './plain.ts'
import { isForbiddenKey, Tagged, tags } from './tagged.ts'

/** Maximum overhead of one value, in bytes. */
const headBytes = 9

/** Normalizes one payload. */
export class PayloadNormalizer {
  readonly #attempt: string
  readonly #attachments: PayloadAttachments
  /** Path from the payload root to the value being copied. */
  readonly #steps: (string | number)[] = []

  /**
   * @param attachFrom size in bytes from which binary data is sent as an attachment
   * @throws {Fault} `transfer-invalid`
   */
  constructor(attempt: string, transfer: readonly ArrayBuffer[], attachFrom?: number) {
    this.#attempt = attempt
    this.#attachments = new PayloadAttachments(attempt, transfer, attachFrom)
  }

  /** About how many bytes the payload takes in the body. */
  get bodyBytes(): number {
    return this.#attachments.bodyBytes
  }

  get attachedBytes(): number {
    return this.#attachments.attachedBytes
  }

  /**
   * Validates and copies the payload. Transferred buffers are detached only if both succeed.
   * @throws {Fault} `payload-unencodable` `payload-too-large` `transfer-invalid`
   */
  normalize(payload: unknown): unknown {
    const problem = findPayloadProblem(payload, isNonProxyRef)
    if (problem !== undefined) throw this.#unencodable(problem.path, problem.what)
    return this.copyValid(payload)
  }

  /** Like `normalize`, for a payload that is known to be valid. */
  copyValid(payload: unknown): unknown {
    const copy = this.#copy(payload)
    this.#attachments.transferBuffers()
    return copy
  }

  #copy(value: unknown): unknown {
    this.#attachments.count(headBytes)
    switch (typeof value) {
      case 'string':
        return this.#text(value)
      case 'number':
        return Object.is(value, -0) ? new Tagged(tags.minusZero, null) : value
      case 'bigint':
        return plainBytes(value) < 0 ? this.#bigint(value) : value
      case 'object':
        return value === null ? null : this.#object(value)
      default:
        return value
    }
  }

  #object(value: object): unknown {
    if (isNonProxyRef(value)) return this.#ref(value)
    if (Fault.is(value)) return new Tagged(tags.fault, this.#copy(this.#recordOf(value)))
    if (Array.isArray(value)) return this.#copyList(value)
    if (ArrayBuffer.isView(value) || types.isArrayBuffer(value)) return this.#bytes(value)
    if (types.isMap(value)) return new Tagged(tags.map, this.#copyList(contentsOf(value)))
    if (types.isSet(value)) return new Tagged(tags.set, this.#copyList([...value]))
    if (types.isDate(value)) return new Tagged(tags.date, Date.prototype.getTime.call(value))
    return this.#record(value)
  }

  #copyList(contents: readonly unknown[]): unknown[] {
    return contents.map((member, index) => this.#copyMember(index, member))
  }

  #copyMember(step: string | number, value: unknown): unknown {
    this.#steps.push(step)
    const copy = this.#copy(value)
    this.#steps.pop()
    return copy
  }

  #record(record: object): unknown {
    const entries: [string, unknown][] = Object.entries(record)
    const hasSpecialKey = entries.some(
      ([key]) => plainBytes(key) < 0 || key === '__keys__' || isForbiddenKey(key),
    )
    if (hasSpecialKey || entries.length > recordKeysMax) {
      const row = entries.flatMap(([key, member]) => [this.#copy(key), this.#copyMember(key, member)])
      return new Tagged(tags.record, row)
    }
    const copy: Record<string, unknown> = {}
    for (const [key, member] of entries) {
      this.#attachments.count(Buffer.byteLength(key))
      copy[key] = this.#copyMember(key, member)
    }
    return copy
  }

  #text(text: string): unknown {
    this.#attachments.count(Buffer.byteLength(text))
    return text.startsWith('\uFEFF') ? new Tagged(tags.text, `.${text}`) : text
  }

  #bigint(value: bigint): Tagged {
    // Four bits per hex digit: reject an oversized value before converting it.
    if (BigInt.asIntN(payloadBytesMax * 4, value) !== value) this.#attachments.count(payloadBytesMax)
    const text = value.toString(16)
    this.#attachments.count(text.length)
    return new Tagged(tags.bigint, text)
  }

  #bytes(value: ArrayBufferView | ArrayBuffer): Tagged {
    const tagged = this.#attachments.pack(value)
    if (typeof tagged === 'string') throw this.#unencodable(this.#path(), tagged)
    return tagged
  }

  #ref(value: { readonly path: string }): Tagged {
    const path = readPath(value)
    if (path === undefined) throw this.#unencodable(this.#path(), 'a ref without a path')
    this.#attachments.count(path.length)
    return new Tagged(tags.ref, path)
  }

  #recordOf(fault: Fault): unknown {
    try {
      const record: unknown = Fault.prototype.toJSON.call(fault)
      if (findPayloadProblem(record, isNonProxyRef) === undefined) return record
    } catch {
      // Fall through to the fault below.
    }
    throw this.#unencodable(this.#path(), 'a Fault that cannot be read')
  }

  #path(): string {
    const steps = this.#steps.map((step) => (typeof step === 'number' ? `[${step}]` : keyStep(step)))
    return `$${steps.join('')}`
  }

  /** Uses the same wording as strict mode. */
  #unencodable(path: string, what: string): Fault {
    return new Fault('payload-unencodable', `Cannot ${this.#attempt}: ${path} is ${what}`, {
      hint: 'Send plain data, Map, Set, Date, bytes, refs or Faults; functions and class instances cannot be serialized.',
    })
  }
}

/** Checks for a ref without triggering proxy traps. */
function isNonProxyRef(value: unknown): value is { readonly path: string } {
  return !types.isProxy(value) && isRef(value)
}

/** Returns undefined if the value has no valid actor path. */
function readPath(ref: { readonly path: unknown }): string | undefined {
  try {
    const { path } = ref
    return typeof path === 'string' && isPath(path) ? path : undefined
  } catch {
    return undefined
  }
}

function contentsOf(map: ReadonlyMap<unknown, unknown>): unknown[] {
  const row: unknown[] = []
  for (const [key, member] of map) row.push(key, member)
  return row
}
