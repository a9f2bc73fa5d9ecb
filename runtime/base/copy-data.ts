// Copies a state or a payload in memory, which is several times faster than serializing it.

export interface CopyOptions {
  /** Makes the copy throw a TypeError when it is changed. */
  readonly isFrozen?: boolean
  /** Receives each function and class instance, such as a ref. They are not copied. */
  readonly kept?: (value: object) => void
  /** Receives what the copy has met. */
  readonly facts?: CopyFacts
}

export interface CopyFacts {
  /** Members of all objects and lists. */
  values: number
  /** False if it is certain that no object occurs twice or lacks a prototype. */
  mayRepeat: boolean
}

/** Stands in for each method that would change a frozen Map or Set. It is no part of the value. */
export function refuseWrite(): never {
  throw new TypeError('The state is read-only')
}

const readOnly: PropertyDescriptor = { value: refuseWrite }
const collectionWriters = { set: readOnly, add: readOnly, delete: readOnly, clear: readOnly }

/** An object that occurs twice is one object in the copy too. */
export function copyData<T>(root: T, options: CopyOptions = {}): T {
  if (typeof root !== 'object' || root === null) return root
  return ((options.isFrozen === true ? undefined : flatCopy(root, options.facts)) ??
    deepCopy(root, options)) as T
}

/** Many states and most index rows have only primitives and one list of them, and need no table of copies. */
function flatCopy(root: object, facts: CopyFacts | undefined): object | undefined {
  if (Object.getPrototypeOf(root) !== Object.prototype) return undefined
  const copy: Record<string, unknown> = { ...root }
  let values = 1
  let hasList = false
  for (const key in copy) {
    const member = copy[key]
    values++
    if (isPrimitive(member)) continue
    if (
      hasList ||
      Object.getPrototypeOf(member) !== Array.prototype ||
      !(member as unknown[]).every(isPrimitive)
    )
      return undefined
    hasList = true
    values += (copy[key] = [...(member as unknown[])]).length
  }
  if (facts !== undefined) facts.values += values
  return copy
}

function isPrimitive(value: unknown): boolean {
  return value === null || (typeof value !== 'object' && typeof value !== 'function')
}

function deepCopy(root: object, options: CopyOptions): unknown {
  const { isFrozen = false, kept, facts = { values: 0, mayRepeat: false } } = options
  const copies = new Map<object, object>()
  const copy = (value: unknown): unknown => {
    facts.values++
    if (typeof value === 'function') kept?.(value)
    if (typeof value !== 'object' || value === null) return value
    const known = copies.get(value)
    const made = known === undefined ? shellOf(value) : undefined
    if (made === undefined) {
      facts.mayRepeat = true
      if (known === undefined) kept?.(value)
      return known ?? value
    }
    copies.set(value, made)
    if (Object.getPrototypeOf(made) === null) facts.mayRepeat = true
    if (ArrayBuffer.isView(made)) return made
    fill(made, value, copy)
    return isFrozen ? freezeCopy(made) : made
  }
  return copy(root)
}

export function freezeCopy(made: object): object {
  const isCollection = made instanceof Map || made instanceof Set
  return isCollection ? Object.defineProperties(made, collectionWriters) : Object.freeze(made)
}

/** The copy without its members; undefined if the value is not data. */
export function shellOf(value: object): object | undefined {
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype === Object.prototype) return { ...value }
  if (prototype === Array.prototype) return []
  if (prototype === null) return Object.setPrototypeOf({ ...value }, null) as object
  if (prototype === Map.prototype) return new Map()
  if (prototype === Set.prototype) return new Set()
  if (value instanceof Date) return new Date(value)
  if (value instanceof ArrayBuffer) return value.slice()
  const isTypedArray = ArrayBuffer.isView(value) && !(value instanceof DataView)
  // The `slice` of a Buffer would share its memory.
  return isTypedArray ? Uint8Array.prototype.slice.call(value) : undefined
}

export function fill(made: object, value: object, copy: (member: unknown) => unknown): void {
  if (Array.isArray(made)) for (const item of value as unknown[]) made.push(copy(item))
  else if (made instanceof Set) for (const item of value as Set<unknown>) made.add(copy(item))
  else if (made instanceof Map)
    for (const [key, item] of value as Map<unknown, unknown>) made.set(copy(key), copy(item))
  else {
    const record = made as Record<string, unknown>
    for (const key of Object.keys(record)) record[key] = copy(record[key])
  }
}
