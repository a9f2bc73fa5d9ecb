// Compares the state that a handler has left with the tree that it was copied from, and describes the change.
import { isRef } from '../../../messaging/ref.ts'
import { isIntact, isSameLeaf, isSameValue, keysOf, objectsIn } from './shapes.ts'
import { ListMatcher } from './list-matcher.ts'
import { sharedObject, TreeBuilder, UnfitState } from './tree-builder.ts'
import type { Change, ListPart } from '../../../contracts/commit.ts'
import type { ComparingWalk } from './shapes.ts'

type Fields = Record<string, unknown>

/** A part with more objects is searched for its changes at once, without first asking whether it has any. */
const quickCheckObjectsMost = 64
/** A shorter string is replaced whole. */
const editedTextLeast = 256
/** A patch of this many entries is never too large. */
const smallPatchEntries = 256

/** The keys of an object or a Map, and the value at each position. */
interface Entries {
  readonly keys: readonly unknown[]
  valueAt(position: number): unknown
}

/** For one use. */
export class Comparison implements ComparingWalk {
  readonly copies: unknown[]
  readonly isInPlace: Uint8Array
  readonly builder: TreeBuilder
  at = 0
  readonly #valuesBefore: number
  #entries = 0

  /** @param values in the tree */
  constructor(copies: unknown[], values: number) {
    this.copies = copies
    this.isInPlace = new Uint8Array(copies.length)
    this.builder = new TreeBuilder(values)
    this.#valuesBefore = values
  }

  /** Undefined if nothing has changed. @throws {UnfitState} also if the change is about half of the state */
  run(tree: unknown, own: unknown): Change | undefined {
    const change = this.#compare(tree, own, 0)
    // Each object of `own` was either found in the place of its original, or met. One that is both occurs twice.
    const { met } = this.builder
    const isShared =
      met.size <= 8
        ? met.values().some((one) => this.isInPlace[this.copies.indexOf(one)] === 1)
        : this.copies.some((copy, at) => this.isInPlace[at] === 1 && met.has(copy as object))
    if (isShared) throw sharedObject()
    return change
  }

  /** @param at the number of `source` */
  #compare(source: unknown, own: unknown, at: number): Change | undefined {
    const objects = objectsIn(source)
    if (objects === 0) return isSameValue(source, own) ? undefined : this.#changedValue(source, own)
    this.at = at
    if (objects <= quickCheckObjectsMost && isIntact(source, own, this)) return undefined
    const prototype: unknown = Object.getPrototypeOf(source)
    if (typeof own !== 'object' || own === null || Object.getPrototypeOf(own) !== prototype)
      return this.#replaced(own)
    const isContainer = [Array.prototype, Object.prototype, Map.prototype].includes(prototype as object)
    const isSame = !isContainer && isSameLeaf(source as object, own)
    if (!isContainer && !isSame && !(hasOnlyPrimitives(source) && hasOnlyPrimitives(own)))
      return this.#replaced(own)
    if (this.copies[at] === own) this.isInPlace[at] = 1
    else this.builder.meet(own)
    if (isSame) return undefined
    if (Array.isArray(source)) return this.#changedList(source, own as unknown[], at + 1)
    if (source instanceof Set) return this.#changedSet(source, own as Set<unknown>)
    return this.#changedKeys(source as object, own, at + 1)
  }

  #changedValue(source: unknown, own: unknown): Change {
    const isLongText = typeof source === 'string' && typeof own === 'string' && own.length >= editedTextLeast
    return isLongText ? this.#counted(changedText(source, own)) : this.#replaced(own)
  }

  #replaced(own: unknown): Change {
    return this.#counted(['=', this.builder.build(own)])
  }

  #counted<T>(entry: T): T {
    const size = ++this.#entries + this.builder.values - this.#valuesBefore
    if (size > smallPatchEntries && size > this.#valuesBefore / 2) throw new UnfitState('changed throughout')
    return entry
  }

  /** Items are recognized by identity, so a move, a sort or a filter stores no item again. */
  #changedList(source: unknown[], own: unknown[], first: number): Change | undefined {
    const parts: ListPart[] = []
    let run: [start: number, count: number] | undefined
    let matcher: ListMatcher | undefined
    /** The old item that is expected next, and its number. */
    let [next, at] = [0, first]
    for (let index = 0; index < own.length; index++) {
      const item = own[index]
      const isExpected =
        next < source.length &&
        matcher?.isUsed(next) !== true &&
        (objectsIn(source[next]) === 0
          ? isSameValue(source[next], item)
          : item !== undefined && this.copies[at] === item)
      if (!isExpected) {
        const isAppended = matcher === undefined && next === source.length
        if (!isAppended) matcher ??= new ListMatcher({ source, own, copies: this.copies, first, used: next })
        const found = matcher?.find(index, next)
        if (found === undefined) {
          run = undefined
          parts.push(this.#counted([this.builder.build(item)]))
          continue
        }
        ;[next, at] = found
      }
      matcher?.use(next)
      const old = source[next]
      const change = this.#compare(old, item, at)
      if (change !== undefined) {
        run = undefined
        parts.push(this.#counted([next, change]))
      } else if (run !== undefined && run[0] + run[1] === next) run[1]++
      else parts.push(this.#counted((run = [next, 1])))
      at += objectsIn(old)
      next++
    }
    const isSame = source.length === own.length && (run?.[1] ?? 0) === own.length
    return isSame ? undefined : ['list', parts]
  }

  /** A key that has moved is removed and added again, which puts it last. */
  #changedKeys(source: object, own: object, first: number): Change | undefined {
    const isMap = source instanceof Map
    const before = isMap ? entriesOfMap(source) : entriesOfRecord(source, keysOf(source))
    const after = isMap ? entriesOfMap(own as typeof source) : entriesOfRecord(own, Object.keys(own))
    const [changes, removed]: [[unknown, Change][], unknown[]] = [[], []]
    let [position, at] = [0, first]
    const add = (): void => {
      const key = after.keys[position]
      const checked = isMap ? this.builder.key(key) : this.builder.field(key as string)
      changes.push([checked, this.#replaced(after.valueAt(position++))])
    }
    for (let index = 0; index < before.keys.length; index++) {
      const key = before.keys[index]
      // An object sorts such keys by itself, so a new one may stand anywhere.
      if (!isMap) while (after.keys[position] !== key && isNewIndex(source, after.keys[position])) add()
      const old = before.valueAt(index)
      if (position < after.keys.length && Object.is(after.keys[position], key)) {
        const change = this.#compare(old, after.valueAt(position++), at)
        if (change !== undefined) changes.push(this.#counted([key, change]))
      } else removed.push(this.#counted(key))
      at += objectsIn(old)
    }
    while (position < after.keys.length) add()
    return changes.length + removed.length === 0 ? undefined : ['keys', changes, removed]
  }

  #changedSet(source: Set<unknown>, own: Set<unknown>): Change {
    const members = [...own]
    const removed: unknown[] = []
    let position = 0
    for (const member of source) {
      if (position < members.length && Object.is(members[position], member)) position++
      else removed.push(this.#counted(member))
    }
    const added = members.slice(position).map((member) => this.builder.key(member))
    return this.#counted(['members', added, removed])
  }
}

function entriesOfMap(map: Map<unknown, unknown>): Entries {
  const values = [...map.values()]
  return { keys: [...map.keys()], valueAt: (position) => values[position] }
}

function entriesOfRecord(record: object, keys: readonly string[]): Entries {
  return { keys, valueAt: (position) => (record as Fields)[keys[position] as string] }
}

function isNewIndex(record: object, key: unknown): boolean {
  const isIndex = typeof key === 'string' && String(Number(key) >>> 0) === key && key !== '4294967295'
  return isIndex && !Object.hasOwn(record, key)
}

/** A decoded ref need not be the object in a Set, so a Set with refs is replaced whole. */
function hasOnlyPrimitives(value: unknown): boolean {
  return value instanceof Set && !value.values().some(isRef)
}

/** Never cuts between the halves of a character, since the codec refuses a lone surrogate. */
function changedText(before: string, after: string): Change {
  const shorter = Math.min(before.length, after.length)
  let start = after.startsWith(before) ? shorter : 0
  let end = 0
  while (start < shorter && before.charCodeAt(start) === after.charCodeAt(start)) start++
  while (
    end < shorter - start &&
    before.charCodeAt(before.length - 1 - end) === after.charCodeAt(after.length - 1 - end)
  )
    end++
  if (/[\uD800-\uDBFF]/.test(after.charAt(start - 1))) start--
  if (/[\uDC00-\uDFFF]/.test(after.charAt(after.length - end))) end--
  return ['text', start, after.slice(start, after.length - end), end]
}
