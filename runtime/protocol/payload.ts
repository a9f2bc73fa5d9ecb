// Strict mode: validates that payloads are serializable, and freezes them.
import { escapeText, keyStep } from '../faults/escape.ts'
import { describeUnsupported, payloadKind } from './payload-kind.ts'
import { inspectCustom, ownProperty, valueGetters } from '../base/own-property.ts'
import type { IsRef, PayloadKind } from './payload-kind.ts'

/** Nesting depth of a message, reply or stored record, because the codec recurses. A deeper one is refused. */
export const payloadDepthMax = 64
/** Values in one message, reply or stored record, including containers and map keys. More are refused. */
export const payloadNodesMax = 1_000_000
/** Characters shown of one property's name. */
const keyShownMax = 40

/** The first value that would not round-trip. `what` is a phrase that follows "is". */
export interface PayloadProblem {
  /** From the payload, `$`: `$.items[3].name`, `$.byId.keys()[0]`. */
  readonly path: string
  readonly what: string
}

/** A frame of the traversal stack. */
interface Level {
  readonly value: object
  readonly kind: PayloadKind
  /** The container, or the flattened contents of a map or set. */
  readonly contents: object
  readonly keys: readonly PropertyKey[]
  /** The next key to look at. */
  index: number
}

/**
 * Finds the first unserializable value. Never throws or runs payload code. Shared references are allowed and arrive
 * as copies; cycles are not.
 */
export function findPayloadProblem(value: unknown, isRef: IsRef): PayloadProblem | undefined {
  const levels: Level[] = []
  try {
    const what = new PayloadValidator(levels, isRef).firstProblem(value)
    return what === undefined ? undefined : { path: pathOf(levels), what }
  } catch {
    return { path: pathOf(levels), what: 'unreadable: inspecting it threw' }
  }
}

/** Iterative depth-first traversal; on failure the stack gives the path. */
class PayloadValidator {
  readonly #levels: Level[]
  readonly #isRef: IsRef
  #nodes = 0

  constructor(levels: Level[], isRef: IsRef) {
    this.#levels = levels
    this.#isRef = isRef
  }

  firstProblem(root: unknown): string | undefined {
    let problem = this.#enter(root)
    for (
      let level = this.#levels.at(-1);
      problem === undefined && level !== undefined;
      level = this.#levels.at(-1)
    ) {
      const key = level.keys[level.index]
      level.index++
      if (key === undefined) this.#levels.pop()
      else problem = this.#checkProperty(level, key)
    }
    return problem
  }

  #checkProperty(level: Level, key: PropertyKey): string | undefined {
    if (key === inspectCustom && valueGetters.has(ownProperty(level.contents, key)?.value as object))
      return undefined
    if (level.kind === 'list' && key === 'length') return checkListEnd(level)
    if (level.kind === 'record' || level.kind === 'list') {
      const problem = checkKey(level, key)
      if (problem !== undefined) return problem
    }
    const property = ownProperty(level.contents, key)
    if (property === undefined || !('value' in property)) return 'an accessor property'
    if (property.enumerable !== true) return 'a property that is not enumerable'
    return this.#enter(property.value)
  }

  #enter(value: unknown): string | undefined {
    const kind = payloadKind(value, this.#isRef)
    if (kind === 'foreign') return describeUnsupported(value)
    this.#nodes++
    if (this.#nodes > payloadNodesMax) return tooMany
    if (kind === 'leaf') return undefined
    // Only objects have contents.
    return this.#open(value as object, kind)
  }

  #open(value: object, kind: PayloadKind): string | undefined {
    const levels = this.#levels
    const above = levels.findIndex((level) => level.value === value)
    if (above >= 0) return `a cycle: it is ${pathOf(levels.slice(0, above))} again`
    if (levels.length >= payloadDepthMax) return `nested deeper than ${payloadDepthMax} levels`
    if (this.#nodes + sizeOf(value) > payloadNodesMax) return tooMany
    levels.push(levelOf(value, kind))
    return undefined
  }
}

const tooMany = `too big: a payload has at most ${payloadNodesMax} values`

/** `length` follows the index keys, so their count must match it. */
function checkListEnd({ value, index }: Level): string | undefined {
  return index - 1 === sizeOf(value) ? undefined : 'a sparse array'
}

function checkKey(level: Level, key: PropertyKey): string | undefined {
  if (typeof key === 'symbol') return 'a property named by a symbol'
  if (level.kind === 'list') {
    // Own keys come in order: first the indexes, so an index that was skipped is a hole.
    const isNext = key === String(level.index - 1)
    if (isNext) return undefined
    return /^\d+$/.test(String(key)) ? 'preceded by a hole in the list' : 'a property of a list'
  }
  return String(key).isWellFormed() ? undefined : 'a name with half a character in it (a lone surrogate)'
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
      pushContents(levelOf(next, kind), waiting)
    }
  } catch {
    // If `isRef` throws, leave the rest unfrozen.
  }
  return value
}

function pushContents(level: Level, waiting: unknown[]): void {
  for (const key of level.keys) {
    const content: unknown = ownProperty(level.contents, key)?.value
    if (typeof content === 'object' && content !== null) waiting.push(content)
  }
}

function levelOf(value: object, kind: PayloadKind): Level {
  const contents = contentsOf(value, kind)
  const keys = contents === value ? Reflect.ownKeys(value) : Object.keys(contents)
  return { value, kind, contents, keys, index: 0 }
}

/** A map as key, value, key, value; a set as its members; anything else as it is. */
function contentsOf(value: object, kind: PayloadKind): object {
  const row: unknown[] = []
  if (kind === 'map') Map.prototype.forEach.call(value, (member, key) => row.push(key, member))
  else if (kind === 'set') Set.prototype.forEach.call(value, (member) => row.push(member))
  else return value
  return row
}

/** At least how many values a container holds. */
function sizeOf(value: object): number {
  if (Array.isArray(value)) return value.length
  if (value instanceof Map) return value.size * 2
  return value instanceof Set ? value.size : 0
}

function pathOf(levels: readonly Level[]): string {
  return `$${levels.map(stepOf).join('')}`
}

function stepOf({ kind, keys, index }: Level): string {
  const key = keys[index - 1]
  if (key === undefined) return ''
  switch (kind) {
    case 'map':
      return `.${Number(key) % 2 === 0 ? 'keys' : 'values'}()[${Math.floor(Number(key) / 2)}]`
    case 'set':
      return `.values()[${String(key)}]`
    case 'list':
      return key === 'length' ? '' : `[${escapeText(String(key), keyShownMax)}]`
    default:
      return keyStep(key)
  }
}
