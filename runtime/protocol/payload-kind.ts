// Classifies a single value as the codec would.
import { isDeepStrictEqual, types } from 'node:util'
import { refuseWrite } from '../base/copy-data.ts'
import { escapeText } from '../faults/escape.ts'
import { Fault } from '../faults/fault.ts'

/** Characters shown of a class's name. */
const nameMax = 60

/** A leaf is encoded as it is, a `record`, `list`, `map` or `set` with its contents; what is `foreign` cannot be encoded at all. */
export type PayloadKind = 'leaf' | 'record' | 'list' | 'map' | 'set' | 'foreign'

/** Identifies refs, which are encoded as their path. */
export type IsRef = (value: unknown) => boolean

/** These differ under Jest, whose sandbox takes only `Uint8Array` from the outer realm. */
const typedArrays = new Set([Uint8Array, Float64Array].map(({ prototype }) => prototypeOf(prototype)))

/** Classifies by internal type, without running the value's code (except through `isRef`). */
export function payloadKind(value: unknown, isRef: IsRef): PayloadKind {
  switch (typeof value) {
    case 'string':
      return value.isWellFormed() ? 'leaf' : 'foreign'
    case 'symbol':
      return 'foreign'
    case 'function':
      return isRef(value) ? 'leaf' : 'foreign'
    case 'object':
      return value === null || isRef(value) || Fault.is(value) ? 'leaf' : objectKind(value)
    default:
      return 'leaf'
  }
}

function objectKind(value: object): PayloadKind {
  if (types.isProxy(value)) return 'foreign'
  const prototype = prototypeOf(value)
  if (prototype === Object.prototype || prototype === null) return 'record'
  if (Array.isArray(value)) return prototype === Array.prototype ? 'list' : 'foreign'
  if (ArrayBuffer.isView(value)) return isOwnBytes(value, prototype) ? 'leaf' : 'foreign'
  if (prototype === ArrayBuffer.prototype) return types.isArrayBuffer(value) ? 'leaf' : 'foreign'
  // Properties added to one of these would be lost.
  if (hasOwnProperties(value)) return 'foreign'
  if (prototype === Map.prototype) return types.isMap(value) ? 'map' : 'foreign'
  if (prototype === Set.prototype) return types.isSet(value) ? 'set' : 'foreign'
  return prototype === Date.prototype && types.isDate(value) ? 'leaf' : 'foreign'
}

function hasOwnProperties(value: object): boolean {
  return Reflect.ownKeys(value).some(
    (key) => Object.getOwnPropertyDescriptor(value, key)?.value !== refuseWrite,
  )
}

/** Listing the keys of a typed array would list each index, so it is compared with a bare view of its memory. */
export function isBytesWithProperties(value: unknown): boolean {
  if (types.isTypedArray(value)) return !isDeepStrictEqual(value, Uint8Array.prototype.subarray.call(value))
  return (types.isDataView(value) || types.isArrayBuffer(value)) && hasOwnProperties(value)
}

/** Excludes subclasses and shared memory. */
function isOwnBytes(view: ArrayBufferView, prototype: object | null): boolean {
  if (types.isSharedArrayBuffer(view.buffer)) return false
  if (prototype === DataView.prototype || prototype === Buffer.prototype) return true
  // Built-in typed arrays inherit directly from TypedArray; their subclasses do not.
  return prototype !== null && typedArrays.has(prototypeOf(prototype))
}

function prototypeOf(value: object): object | null {
  // A prototype is always an object or null.
  return Object.getPrototypeOf(value) as object | null
}

/** Describes an unsupported value, as a phrase that follows "is". */
export function describeUnsupported(value: unknown): string {
  if (typeof value === 'string') return 'a string with half a character in it (a lone surrogate)'
  if (typeof value === 'symbol' || typeof value === 'function') return `a ${typeof value}`
  if (types.isProxy(value)) return 'a proxy'
  if (types.isPromise(value)) return 'a promise'
  if (typeof value !== 'object' || value === null) return `a ${typeof value}`
  if (ArrayBuffer.isView(value) && types.isSharedArrayBuffer(value.buffer)) return 'a view of shared memory'
  const name = className(value)
  const isBuiltIn = types.isMap(value) || types.isSet(value) || types.isDate(value)
  if (isBuiltIn && hasOwnProperties(value)) return `a ${name} with properties of its own`
  return name === '' ? 'an object with a prototype of its own' : `an instance of ${name}`
}

/** Reads the class name without running getters or proxy traps. */
function className(value: object): string {
  const prototype = prototypeOf(value)
  if (prototype === null || types.isProxy(prototype)) return ''
  const maker: unknown = Object.getOwnPropertyDescriptor(prototype, 'constructor')?.value
  if (typeof maker !== 'function' || types.isProxy(maker)) return ''
  const name: unknown = Object.getOwnPropertyDescriptor(maker, 'name')?.value
  return typeof name === 'string' ? escapeText(name, nameMax) : ''
}
