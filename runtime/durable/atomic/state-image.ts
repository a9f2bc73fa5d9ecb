// Remembers the members of each object of a state, to find out what app code has changed in place.
//
// Each object is compared with its members, which allocates nothing. Only an object that has changed is read again.
import { bytesOf } from '../state/patches/shapes.ts'
import { isBytesWithProperties } from '../../protocol/payload-kind.ts'
import { payloadNodesMax } from '../../protocol/payload.ts'

interface Part {
  readonly object: object
  prototype: unknown
  /** `other` is compared by `membersOf`. */
  kind: 'record' | 'list' | 'other'
  members: readonly unknown[]
  children: readonly Part[]
  /** The last listing that has reached it. */
  listing: number
}

const none: readonly never[] = []

export class StateImage {
  readonly #known = new WeakMap<object, Part>()
  #state: unknown
  /** Each object that the state had at the last update, once. */
  #parts: Part[] = []
  #listing = 0
  /** What no comparison sees: symbols, hidden properties, holes, and keys such as `list[-1]`. */
  #oddKeys = 0

  constructor(state: unknown) {
    this.#state = state
    this.#list()
    this.hasOtherOddKeys()
  }

  get objects(): number {
    return this.#parts.length
  }

  /** @returns whether the state has changed since the last update */
  update(state: unknown, { withPrototypes = false } = {}): boolean {
    const isReplaced = !Object.is(state, this.#state)
    let hasOtherObjects = isReplaced
    this.#state = state
    const changed = this.#parts.filter(
      (part) =>
        !isUnchanged(part) || (withPrototypes && Object.getPrototypeOf(part.object) !== part.prototype),
    )
    for (const part of changed) if (this.#read(part)) hasOtherObjects = true
    if (hasOtherObjects) this.#list()
    return isReplaced || changed.length > 0
  }

  /** Whether their number differs from that at the last call. Call after `update`. */
  hasOtherOddKeys(): boolean {
    const before = this.#oddKeys
    this.#oddKeys = 0
    for (const part of this.#parts) this.#oddKeys += oddKeysOf(part)
    return this.#oddKeys !== before
  }

  #list(): void {
    const [state, listing] = [this.#state, ++this.#listing]
    const parts: Part[] = []
    const add = (part: Part): void => {
      if (part.listing === listing) return
      // It is new, or may have changed while it was no part of the state.
      if (part.listing !== listing - 1) this.#read(part)
      part.listing = listing
      parts.push(part)
    }
    if (typeof state === 'object' && state !== null) add(this.#partOf(state))
    // The loop also visits the parts that it adds.
    for (const part of parts) for (const child of part.children) add(child)
    this.#parts = parts
  }

  /** @returns whether it has other children than before */
  #read(part: Part): boolean {
    const { object, children: before } = part
    part.prototype = Object.getPrototypeOf(object)
    part.kind = kindOf(object)
    // A slice has no spare capacity.
    part.members = (part.kind === 'list' ? (object as unknown[]) : membersOf(object)).slice()
    const children: Part[] = []
    let isNew = false
    for (const member of part.members) {
      if (typeof member !== 'object' || member === null) continue
      const usual = before[children.length]
      isNew ||= usual?.object !== member
      children.push(usual?.object === member ? usual : this.#partOf(member))
    }
    part.children = children.length === 0 ? none : children
    return isNew || children.length !== before.length
  }

  #partOf(object: object): Part {
    let part = this.#known.get(object)
    if (part === undefined) {
      part = { object, prototype: undefined, kind: 'other', members: none, children: none, listing: -1 }
      this.#known.set(object, part)
    }
    return part
  }
}

function kindOf(object: object): Part['kind'] {
  const prototype: unknown = Object.getPrototypeOf(object)
  if (prototype === Object.prototype || prototype === null) return 'record'
  if (prototype !== Array.prototype || !Array.isArray(object)) return 'other'
  const hasFarIndex = object.length > payloadNodesMax && Object.values(object).length < object.length
  return hasFarIndex ? 'other' : 'list'
}

function isUnchanged({ object, kind, members }: Part): boolean {
  if (kind === 'record') return hasFields(object as Record<string, unknown>, members)
  return hasItems(kind === 'list' ? (object as unknown[]) : membersOf(object), members)
}

function hasFields(record: Record<string, unknown>, members: readonly unknown[]): boolean {
  let at = 0
  for (const key in record) {
    if (key !== members[at] || !isSame(record[key], members[at + 1])) return false
    at += 2
  }
  return at === members.length
}

function hasItems(list: readonly unknown[], members: readonly unknown[]): boolean {
  if (list.length !== members.length) return false
  for (let at = 0; at < list.length; at++) if (!isSame(list[at], members[at])) return false
  return true
}

/** `Object.is`, without its call for the common case. */
function isSame(a: unknown, b: unknown): boolean {
  return (a === b && a !== 0) || Object.is(a, b)
}

/** An object's keys and values in turn, or whatever else can change in it. Instances of classes have none. */
export function membersOf(object: object): unknown[] {
  const members: unknown[] = []
  const prototype: unknown = Object.getPrototypeOf(object)
  if (prototype === Object.prototype || prototype === null)
    for (const key in object) members.push(key, (object as Record<string, unknown>)[key])
  // Unlike a loop over the indexes, this does not visit the holes before a far index.
  else if (Array.isArray(object)) return [object.length, ...Object.values<unknown>(object)]
  else if (object instanceof Map) object.forEach((member, key) => members.push(key, member))
  else if (object instanceof Set) object.forEach((member) => members.push(member))
  else if (object instanceof Date) members.push(object.getTime())
  else if (ArrayBuffer.isView(object) || object instanceof ArrayBuffer)
    members.push(bytesOf(object).toString('latin1'))
  return members
}

/** Listing the names of a list would make a string of each index, so its hidden properties are not looked for. */
function oddKeysOf({ object, kind, members }: Part): number {
  const symbols = Object.getOwnPropertySymbols(object).length
  if (kind === 'record') return symbols + Object.getOwnPropertyNames(object).length - members.length / 2
  if (kind === 'list') return symbols + Math.abs(Object.values(object).length - members.length)
  if (object instanceof Map || object instanceof Set || object instanceof Date)
    return symbols + Object.getOwnPropertyNames(object).length
  return Number(isBytesWithProperties(object))
}
