// The codec's path for stored values with dates, maps, sets or dictionaries. It tags those in one pass, and leaves the plain
// data around them uncopied. The result encodes to the same bytes as that of the slow path.
import { types } from 'node:util'
import { payloadDepthMax, payloadNodesMax } from '../../runtime/protocol/payload.ts'
import { recordKeysMax } from './plain.ts'
import { isForbiddenKey, Tagged, tags } from './tagged.ts'

/** Stands for anything else, which the slow path encodes or explains. */
const unusual = Symbol('unusual')
const surrogateOrMark = /[\uD800-\uDFFF\uFEFF]/
/** More characters than a record can hold. */
const charactersMost = 16_777_216

/** Undefined if the value needs the slow path. */
export function tagCollections(root: unknown): unknown {
  try {
    const tagged = new Tagger().value(root, 1)
    return tagged === unusual ? undefined : tagged
  } catch {
    // The slow path reports where a getter has thrown.
    return undefined
  }
}

class Tagger {
  #nodes = 0
  #characters = 0
  readonly #plainKeys = new Set<string>()

  value(value: unknown, depth: number): unknown {
    if (++this.#nodes > payloadNodesMax) return unusual
    if (typeof value === 'string')
      return (this.#characters += value.length) <= charactersMost && isPlainText(value) ? value : unusual
    if (typeof value === 'number') return Object.is(value, -0) ? new Tagged(tags.minusZero, null) : value
    if (typeof value === 'boolean' || value === undefined || value === null) return value
    if (typeof value !== 'object' || depth > payloadDepthMax || types.isProxy(value)) return unusual
    return this.#object(value, depth)
  }

  #object(value: object, depth: number): unknown {
    const prototype: unknown = Object.getPrototypeOf(value)
    if (prototype === Object.prototype) return this.#record(value as Record<string, unknown>, depth)
    if (prototype === Array.prototype && Array.isArray(value))
      return hasOnlyItems(value) ? this.#list(value, depth) : unusual
    if (ArrayBuffer.isView(value) || Reflect.ownKeys(value).length > 0) return unusual
    if (prototype === Date.prototype) return new Tagged(tags.date, (value as Date).getTime())
    if (prototype === Set.prototype) return this.#tagged(tags.set, [...(value as Set<unknown>)], depth)
    if (prototype !== Map.prototype) return unusual
    const row: unknown[] = []
    for (const [key, member] of value as Map<unknown, unknown>) row.push(key, member)
    return this.#tagged(tags.map, row, depth)
  }

  #tagged(tag: Tagged['tag'], members: unknown[], depth: number): unknown {
    const row = this.#list(members, depth)
    return row === unusual ? unusual : new Tagged(tag, row)
  }

  #list(list: unknown[], depth: number): unknown {
    let copy: unknown[] | undefined
    for (let index = 0; index < list.length; index++) {
      const member = list[index]
      const next = this.value(member, depth + 1)
      if (next === unusual || (member === undefined && !Object.hasOwn(list, index))) return unusual
      if (!Object.is(next, member)) (copy ??= [...list])[index] = next
    }
    return copy ?? list
  }

  #record(record: Record<string, unknown>, depth: number): unknown {
    const keys = Object.keys(record)
    if (Object.getOwnPropertyNames(record).length > keys.length || hasSymbols(record)) return unusual
    if (keys.length > recordKeysMax) {
      const row: unknown[] = []
      for (const key of keys) row.push(key, record[key])
      return this.#tagged(tags.record, row, depth)
    }
    let copy: Record<string, unknown> | undefined
    for (const key in record) {
      const member = record[key]
      const next = this.#isPlainKey(key) ? this.value(member, depth + 1) : unusual
      if (next === unusual) return unusual
      if (!Object.is(next, member)) (copy ??= { ...record })[key] = next
    }
    return copy ?? record
  }

  #isPlainKey(key: string): boolean {
    if (this.#plainKeys.has(key)) return true
    if (key === '__keys__' || isForbiddenKey(key) || !isPlainText(key)) return false
    this.#plainKeys.add(key)
    return true
  }
}

/** The encoding would lose a named property, so the slow path must refuse it. */
function hasOnlyItems(list: readonly unknown[]): boolean {
  return Object.values(list).length === list.length && !hasSymbols(list)
}

function hasSymbols(record: object): boolean {
  return Object.getOwnPropertySymbols(record).length > 0
}

function isPlainText(text: string): boolean {
  return !surrogateOrMark.test(text) || (text.isWellFormed() && !text.startsWith('\uFEFF'))
}
