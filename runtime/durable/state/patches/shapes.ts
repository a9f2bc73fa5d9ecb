// Copies the objects of a state tree, and tells whether a copy is still intact.
//
// Each object of a tree knows its shape, in a private field that no other code can see. A shape that many objects have
// gets generated code, because a loop over keys takes about eight times as long.
import { isRef } from '../../../messaging/ref.ts'
import { copyData } from '../../../base/copy-data.ts'

type Fields = Record<string, unknown>

/** An object with more keys is a dictionary, whose shape no other object has. */
const sharedShapeKeysMost = 32
const usesBeforeGenerating = 16
const generatedShapesMost = 1_024
const candidateShapesMost = 4_096

/** A pass over a tree and its copy. The objects of a tree are numbered depth-first. */
export interface Walk {
  /** The copy of each object, by its number. */
  readonly copies: unknown[]
  /** The number of the next object. */
  at: number
}

export interface ComparingWalk extends Walk {
  /** Has a 1 for each copy that was found in the place of its original. */
  readonly isInPlace: Uint8Array
}

interface Shape<T = never> {
  copy(source: T, walk: Walk): object
  hasSameMembers(source: T, own: T, walk: ComparingWalk): boolean
}

/** A constructor that returns its argument lets a subclass add private fields to any object. */
// oxlint-disable-next-line typescript/no-extraneous-class
class Existing {
  constructor(value: object) {
    return value
  }
}

class Marked extends Existing {
  #shape: Shape | undefined = undefined
  #objects = 0

  static set(value: object, shape: Shape, objects: number): void {
    const marked = #shape in value ? value : new Marked(value)
    marked.#shape = shape
    marked.#objects = objects
  }

  static shapeOf(value: unknown): Shape | undefined {
    return typeof value === 'object' && value !== null && #shape in value ? value.#shape : undefined
  }

  static objectsIn(value: unknown): number {
    return typeof value === 'object' && value !== null && #shape in value ? value.#objects : 0
  }
}

/** The number of objects in a part of a tree, including itself. It is 0 for a primitive and for a ref. */
export function objectsIn(value: unknown): number {
  return Marked.objectsIn(value)
}

export function copyOf(value: unknown, walk: Walk): unknown {
  const shape = Marked.shapeOf(value)
  return shape === undefined ? value : shape.copy(value as never, walk)
}

/** Whether `own` is the very copy of `source`, unchanged at every depth. If so, the walk has passed `source`. */
export function isIntact(source: unknown, own: unknown, walk: ComparingWalk): boolean {
  const shape = Marked.shapeOf(source)
  if (shape === undefined) return isSameValue(source, own)
  const at = walk.at++
  if (own === undefined || walk.copies[at] !== own) return false
  if (!shape.hasSameMembers(source as never, own as never, walk)) return false
  walk.isInPlace[at] = 1
  return true
}

/** Compares primitives and refs. */
export function isSameValue(a: unknown, b: unknown): boolean {
  return Object.is(a, b) || (isRef(a) && isRef(b) && a.path === b.path)
}

/** Compares dates, bytes and Sets, which contain no further objects of a tree. */
export function isSameLeaf(a: object, b: object): boolean {
  if (Object.getPrototypeOf(a) !== Object.getPrototypeOf(b)) return false
  if (a instanceof Date) return Object.is(a.getTime(), (b as Date).getTime())
  if (!(a instanceof Set)) return bytesOf(a).equals(bytesOf(b))
  if (a.size !== (b as Set<unknown>).size) return false
  const others = [...(b as Set<unknown>)]
  return [...a].every((member, at) => isSameValue(member, others[at]))
}

/** The keys of a plain object of a tree. Listing those of a dictionary again would sort them, which costs more than a copy. */
export function keysOf(record: object): readonly string[] {
  return (Marked.shapeOf(record) as RecordShape).keys
}

/**
 * Makes an object a part of a tree, or brings its mark up to date. Its members must be marked already.
 * @param sameKeysAs a marked object with the same keys in the same order
 */
export function mark<T extends object>(value: T, sameKeysAs?: object): T {
  let objects = 1
  let shape: Shape
  if (Array.isArray(value)) {
    shape = list
    for (let at = 0; at < value.length; at++) objects += Marked.objectsIn(value[at])
  } else if (value instanceof Map) {
    shape = map
    value.forEach((member) => (objects += Marked.objectsIn(member)))
  } else if (Object.getPrototypeOf(value) === Object.prototype) {
    const known = Marked.shapeOf(sameKeysAs) as RecordShape | undefined
    const record = known ?? recordShape(Object.keys(value))
    shape = record
    for (const key of record.keys) objects += Marked.objectsIn((value as Fields)[key])
  } else shape = leaf
  Marked.set(value, shape, objects)
  return value
}

export function copyLeaf(source: object): object {
  if (source instanceof Date) return new Date(source.getTime())
  return source instanceof Set ? new Set(source) : copyData(source)
}

export function bytesOf(value: object): Buffer {
  return ArrayBuffer.isView(value)
    ? Buffer.from(value.buffer, value.byteOffset, value.byteLength)
    : Buffer.from(value as ArrayBuffer)
}

function noted<T>(copy: T, walk: Walk): T {
  walk.copies[walk.at++] = copy
  return copy
}

const leaf: Shape<object> = {
  copy: (source, walk) => noted(copyLeaf(source), walk),
  hasSameMembers: isSameLeaf,
}

const list: Shape<unknown[]> = {
  copy(source, walk) {
    const own = noted(source.slice(), walk)
    if (objectsIn(source) > 1) for (let at = 0; at < own.length; at++) own[at] = copyOf(source[at], walk)
    return own
  },
  hasSameMembers(source, own, walk) {
    if (source.length !== own.length) return false
    for (let at = 0; at < own.length; at++) if (!isIntact(source[at], own[at], walk)) return false
    return true
  },
}

const map: Shape<Map<unknown, unknown>> = {
  copy(source, walk) {
    const own = noted(new Map(), walk)
    source.forEach((member, key) => own.set(key, copyOf(member, walk)))
    return own
  },
  hasSameMembers(source, own, walk) {
    if (source.size !== own.size) return false
    const keys = own.keys()
    for (const [key, member] of source)
      if (!Object.is(keys.next().value, key) || !isIntact(member, own.get(key), walk)) return false
    return true
  },
}

class RecordShape implements Shape<Fields> {
  readonly keys: readonly string[]
  uses = 0

  constructor(keys: readonly string[]) {
    this.keys = keys
  }

  copy(source: Fields, walk: Walk): object {
    // Without a prototype, V8 starts with a hash table, instead of making a hidden class for each key.
    const isDictionary = this.keys.length > sharedShapeKeysMost
    const own = noted((isDictionary ? Object.create(null) : {}) as Fields, walk)
    for (const key of this.keys) own[key] = copyOf(source[key], walk)
    return isDictionary ? (Object.setPrototypeOf(own, Object.prototype) as object) : own
  }

  hasSameMembers(source: Fields, own: Fields, walk: ComparingWalk): boolean {
    const keys = Object.keys(own)
    return (
      Object.getPrototypeOf(own) === Object.prototype &&
      keys.length === this.keys.length &&
      this.keys.every((key, at) => key === keys[at] && isIntact(source[key], own[key], walk))
    )
  }
}

/** By their keys as JSON. Small dictionaries have ever new keys, so the candidates are dropped now and then. */
const candidates = new Map<string, RecordShape>()
const generated = new Map<string, RecordShape>()

function recordShape(keys: readonly string[]): RecordShape {
  if (keys.length > sharedShapeKeysMost) return new RecordShape(keys)
  const name = JSON.stringify(keys)
  const shape = generated.get(name) ?? candidates.get(name) ?? new RecordShape(keys)
  if (shape.uses === 0) {
    if (candidates.size >= candidateShapesMost) candidates.clear()
    candidates.set(name, shape)
  }
  if (++shape.uses === usesBeforeGenerating && generated.size < generatedShapesMost)
    generated.set(name, Object.assign(shape, generate(keys)))
  return shape
}

/** Keys enter the code only as JSON strings, and a tree has no key `__proto__`. Undefined if the process forbids it. */
function generate(keys: readonly string[]): Shape<Fields> | undefined {
  const each = (code: (key: string) => string): string =>
    keys.map((key) => code(JSON.stringify(key))).join('')
  const source = `return {
    copy(a, walk) {
      const b = { ${each((key) => `${key}: a[${key}], `)} }
      walk.copies[walk.at++] = b
      ${each((key) => `if (typeof a[${key}] === 'object') b[${key}] = copyOf(a[${key}], walk);`)}
      return b
    },
    hasSameMembers(a, b, walk) {
      let at = 0
      for (const key in b) if (key !== keys[at++]) return false
      return at === ${keys.length} ${each(
        (key) =>
          `&& (typeof a[${key}] === 'object' ? isIntact(a[${key}], b[${key}], walk) : Object.is(a[${key}], b[${key}]))`,
      )} && Object.getPrototypeOf(b) === Object.prototype
    },
  }`
  try {
    // oxlint-disable-next-line typescript/no-implied-eval, typescript/no-unsafe-call
    return new Function('keys', 'copyOf', 'isIntact', source)(keys, copyOf, isIntact) as Shape<Fields>
  } catch (error) {
    if (error instanceof EvalError) return undefined
    throw error
  }
}
