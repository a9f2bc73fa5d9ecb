// The codec's path for checked states with dates, maps, sets or dictionaries. It tags those in one pass, and leaves the plain
// data around them uncopied. The result encodes to the same bytes as that of the slow path.
import { recordKeysMax } from './plain.ts'
import { isForbiddenKey, Tagged, tags } from './tagged.ts'

/** Stands for anything else, which the slow path encodes. */
const unusual = Symbol('unusual')
/** More characters than a record can hold. */
const charactersMost = 16_777_216

/** Undefined if the value needs the slow path. */
export function tagCollections(root: unknown): unknown {
  const tagged = new Tagger().value(root)
  return tagged === unusual ? undefined : tagged
}

class Tagger {
  #characters = 0
  readonly #plainKeys = new Set<string>()

  value(value: unknown): unknown {
    if (typeof value === 'string')
      return (this.#characters += value.length) <= charactersMost && isPlainText(value) ? value : unusual
    if (typeof value === 'number') return Object.is(value, -0) ? new Tagged(tags.minusZero, null) : value
    if (typeof value === 'boolean' || value === undefined || value === null) return value
    return typeof value === 'object' ? this.#object(value) : unusual
  }

  #object(value: object): unknown {
    const prototype: unknown = Object.getPrototypeOf(value)
    if (prototype === Object.prototype) return this.#record(value as Record<string, unknown>)
    if (prototype === Array.prototype) return this.#list(value as unknown[])
    if (prototype === Date.prototype) return new Tagged(tags.date, (value as Date).getTime())
    if (prototype === Set.prototype) return this.#tagged(tags.set, [...(value as Set<unknown>)])
    if (prototype !== Map.prototype) return unusual
    const row: unknown[] = []
    for (const [key, member] of value as Map<unknown, unknown>) row.push(key, member)
    return this.#tagged(tags.map, row)
  }

  #tagged(tag: Tagged['tag'], members: unknown[]): unknown {
    const row = this.#list(members)
    return row === unusual ? unusual : new Tagged(tag, row)
  }

  #list(list: unknown[]): unknown {
    let copy: unknown[] | undefined
    for (let index = 0; index < list.length; index++) {
      const member = list[index]
      const next = this.value(member)
      if (next === unusual) return unusual
      if (!Object.is(next, member)) (copy ??= [...list])[index] = next
    }
    return copy ?? list
  }

  #record(record: Record<string, unknown>): unknown {
    const keys = Object.keys(record)
    if (keys.length > recordKeysMax) {
      const row: unknown[] = []
      for (const key of keys) row.push(key, record[key])
      return this.#tagged(tags.record, row)
    }
    let copy: Record<string, unknown> | undefined
    for (const key in record) {
      const member = record[key]
      const next = this.#isPlainKey(key) ? this.value(member) : unusual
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

function isPlainText(text: string): boolean {
  return !text.startsWith('\uFEFF')
}
