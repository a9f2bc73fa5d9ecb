// Decides which values can be sent or stored, and freezes payloads for strict mode.
import { escapeText, keyStep } from '../faults/escape.ts'
import { describeUnsupported, payloadKind, isBytesWithProperties } from './payload-kind.ts'
import { inspectCustom, ownProperty, valueGetters } from '../base/own-property.ts'
import { pathBytesMax } from '../contracts/path.ts'
import type { IsRef, PayloadKind } from './payload-kind.ts'

/** Nesting depth of a message, reply or stored record, because the codec recurses. A deeper one is refused. */
export const payloadDepthMax = 64
/** Values in one message, reply or stored record, including containers and map keys. More are refused. */
export const payloadNodesMax = 1_000_000
/** The codec needs no more for a value, besides its text or its binary data. */
const valueBytesMost = 32
/** Characters shown of one property's name. */
const keyShownMax = 40

/** The first value that would not round-trip. `what` is a phrase that follows "is". */
export interface PayloadProblem {
  /** From the payload, `$`: `$.items[3].name`, `$.byId.keys()[0]`. */
  readonly path: string
  readonly what: string
}

export interface PayloadSize {
  /** As `payloadNodesMax` counts them. */
  readonly values: number
  /** At least as many as it takes when it is encoded. */
  readonly bytes: number
}

/** The size of a value, or why it cannot be serialized. */
export type PayloadVerdict =
  | (PayloadSize & { readonly problem?: undefined })
  | { readonly problem: PayloadProblem }

export interface PayloadRules {
  readonly isRef: IsRef
  readonly valuesMax: number
  /** Also refuses properties of binary data. That check reads all of the bytes, so messages go without it. */
  readonly isStored?: boolean
  /** How many containers are above the value, if it is a part of another. */
  readonly depth?: number
}

/**
 * Finds the first unserializable value. Never throws or runs payload code. Shared references are allowed and arrive
 * as copies; cycles are not.
 */
export function findPayloadProblem(value: unknown, isRef: IsRef): PayloadProblem | undefined {
  return judgePayload(value, { isRef, valuesMax: payloadNodesMax }).problem
}

/** Like `findPayloadProblem`. */
export function judgePayload(value: unknown, rules: PayloadRules): PayloadVerdict {
  const validator = new PayloadValidator(rules)
  const found = validator.check(value)
  if (found === undefined)
    return { values: validator.values, bytes: validator.bytes + valueBytesMost * validator.values }
  const { what, steps, cycleDepth } = found
  const pathTo = (depth: number): string => `$${steps.slice(0, depth).join('')}`
  const path = pathTo(Infinity)
  return {
    problem: { path, what: cycleDepth === undefined ? what : `${what}: it is ${pathTo(cycleDepth)} again` },
  }
}

/** Each container puts its step in front of `steps`, so that a valid value costs no text. */
interface Finding {
  readonly what: string
  readonly steps: string[]
  readonly cycleDepth?: number
}

function finding(what: string): Finding {
  return { what, steps: [] }
}

function under(step: string, found: Finding): Finding {
  found.steps.unshift(step)
  return found
}

/** Depth-first. The recursion ends at `payloadDepthMax`. */
class PayloadValidator {
  values = 0
  /** Of texts, names and binary data. */
  bytes = 0
  readonly #rules: PayloadRules
  readonly #above: object[] = []

  constructor(rules: PayloadRules) {
    this.#rules = rules
  }

  check(value: unknown): Finding | undefined {
    try {
      const kind = payloadKind(value, this.#rules.isRef)
      if (kind === 'foreign') return finding(describeUnsupported(value))
      if (++this.values > this.#rules.valuesMax) return finding(tooMany)
      // Only objects have contents.
      if (kind !== 'leaf') return this.#container(value as object, kind)
      this.bytes += leafBytesOf(value)
      return typeof value === 'object' && this.#rules.isStored === true && isBytesWithProperties(value)
        ? finding('binary data with properties of its own')
        : undefined
    } catch {
      return finding('unreadable: inspecting it threw')
    }
  }

  #container(value: object, kind: PayloadKind): Finding | undefined {
    const cycleDepth = this.#above.indexOf(value)
    if (cycleDepth >= 0) return { ...finding('a cycle'), cycleDepth }
    if (this.#above.length + (this.#rules.depth ?? 0) >= payloadDepthMax)
      return finding(`nested deeper than ${payloadDepthMax} levels`)
    if (this.values + sizeOf(value) > this.#rules.valuesMax) return finding(tooMany)
    this.#above.push(value)
    let found: Finding | undefined
    if (kind === 'record') found = this.#record(value)
    else found = kind === 'list' ? this.#list(value as unknown[]) : this.#collection(value, kind)
    this.#above.pop()
    return found
  }

  #record(record: object): Finding | undefined {
    for (const key of Object.getOwnPropertyNames(record)) {
      this.bytes += 3 * key.length
      const found = key.isWellFormed()
        ? this.#property(record, key)
        : finding('a name with half a character in it (a lone surrogate)')
      if (found !== undefined) return under(keyStep(key), found)
    }
    const symbol = firstSymbol(record)
    return symbol === undefined ? undefined : under(keyStep(symbol), finding('a property named by a symbol'))
  }

  /** Own names come in order: the indexes, `length`, and then any others. */
  #list(list: readonly unknown[]): Finding | undefined {
    const names = Object.getOwnPropertyNames(list)
    const isDense = names[list.length] === 'length'
    for (let index = 0; names[index] !== 'length'; index++) {
      const isNext = isDense || names[index] === String(index)
      const found = isNext ? this.#property(list, index) : finding('preceded by a hole in the list')
      if (found !== undefined) return under(`[${names[index]}]`, found)
    }
    if (!isDense) return finding('a sparse array')
    const other = names[list.length + 1] ?? firstSymbol(list)
    if (other === undefined) return undefined
    const what = typeof other === 'symbol' ? 'a property named by a symbol' : 'a property of a list'
    return under(`[${escapeText(String(other), keyShownMax)}]`, finding(what))
  }

  #collection(collection: object, kind: PayloadKind): Finding | undefined {
    const members = membersOf(collection, kind)
    for (let at = 0; at < members.length; at++) {
      const found = this.check(members[at])
      if (found === undefined) continue
      if (kind === 'set') return under(`.values()[${at}]`, found)
      return under(`.${at % 2 === 0 ? 'keys' : 'values'}()[${Math.floor(at / 2)}]`, found)
    }
    return undefined
  }

  #property(container: object, key: string | number): Finding | undefined {
    const property = ownProperty(container, key)
    if (property === undefined || !('value' in property)) return finding('an accessor property')
    return property.enumerable === true
      ? this.check(property.value)
      : finding('a property that is not enumerable')
  }
}

const tooMany = `too big: a payload has at most ${payloadNodesMax} values`

function firstSymbol(container: object): symbol | undefined {
  for (const symbol of Object.getOwnPropertySymbols(container))
    if (symbol !== inspectCustom || !valueGetters.has(ownProperty(container, symbol)?.value as object))
      return symbol
  return undefined
}

/**
 * Recursively freezes objects and arrays, also inside maps and sets. Maps, sets, dates and bytes stay mutable.
 * Never throws.
 */
export function freezeDeep<T>(value: T, isRef: IsRef): T {
  if (typeof value !== 'object' || value === null) return value
  const seen = new Set<unknown>()
  const waiting: unknown[] = [value]
  try {
    while (waiting.length > 0) {
      const next = waiting.pop()
      if (typeof next !== 'object' || next === null || seen.has(next)) continue
      seen.add(next)
      const kind = payloadKind(next, isRef)
      if (kind === 'leaf' || kind === 'foreign') continue
      if (kind === 'record' || kind === 'list') Object.freeze(next)
      for (const member of membersOf(next, kind))
        if (typeof member === 'object' && member !== null) waiting.push(member)
    }
  } catch {
    // If `isRef` throws, leave the rest unfrozen.
  }
  return value
}

/** A map's members are key, value, key, value. Accessors are not called. */
function membersOf(container: object, kind: PayloadKind): unknown[] {
  const row: unknown[] = []
  if (kind === 'map') Map.prototype.forEach.call(container, (member, key) => row.push(key, member))
  else if (kind === 'set') Set.prototype.forEach.call(container, (member) => row.push(member))
  else for (const key of Reflect.ownKeys(container)) row.push(ownProperty(container, key)?.value)
  return row
}

/** A ref or a fault counts as a text of the longest path. */
function leafBytesOf(leaf: unknown): number {
  if (typeof leaf === 'string') return 3 * leaf.length
  // Decimal digits would take minutes for a huge one.
  if (typeof leaf === 'bigint') return 2 * leaf.toString(16).length
  if (typeof leaf !== 'object' || leaf === null || leaf instanceof Date) return 0
  return ArrayBuffer.isView(leaf) || leaf instanceof ArrayBuffer ? leaf.byteLength : pathBytesMax
}

/** At least how many values a container holds. */
function sizeOf(value: object): number {
  if (Array.isArray(value)) return value.length
  if (value instanceof Map) return value.size * 2
  return value instanceof Set ? value.size : 0
}
