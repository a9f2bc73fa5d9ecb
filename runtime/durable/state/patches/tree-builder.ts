// Makes parts of a state tree from a handler's values, and refuses what a tree cannot hold. The values have passed `checkStorable`.
import { types } from 'node:util'
import { isRef } from '../../../messaging/ref.ts'
import { copyLeaf, mark } from './shapes.ts'

/** The state is stored whole. The message completes "The state has …". */
export class UnfitState extends Error {
  /** What the developer can do, if the cause stays in the state. */
  readonly remedy: string | undefined

  constructor(cause: string, remedy?: string) {
    super(cause)
    this.remedy = remedy
  }
}

export function sharedObject(): UnfitState {
  return new UnfitState('one object or date in two places', 'Store a copy or an id in the second place.')
}

export class TreeBuilder {
  /** The objects that it has been given. */
  readonly met: Set<object> = new Set()
  /** As the codec counts them, together with those that the tree had before. */
  values: number

  constructor(values: number) {
    this.values = values
  }

  /** @throws {UnfitState} */
  meet(own: object): void {
    if (this.met.has(own)) throw sharedObject()
    this.met.add(own)
  }

  /** @throws {UnfitState} */
  build(own: unknown): unknown {
    this.values++
    if (typeof own !== 'object' || own === null || isRef(own)) return own
    this.meet(own)
    const prototype: unknown = Object.getPrototypeOf(own)
    if (prototype === Object.prototype) return mark(this.#record(own))
    if (prototype === Array.prototype) return mark(Array.from(own as unknown[], (item) => this.build(item)))
    if (prototype === Map.prototype) {
      const map = new Map<unknown, unknown>()
      for (const [key, member] of own as Map<unknown, unknown>) map.set(this.key(key), this.build(member))
      return mark(map)
    }
    if (prototype === Set.prototype) {
      for (const member of own as Set<unknown>) this.key(isRef(member) ? member.path : member)
      return mark(copyLeaf(own))
    }
    const isLeaf = own instanceof Date || own instanceof ArrayBuffer || types.isTypedArray(own)
    if (isLeaf) return mark(copyLeaf(own))
    throw new UnfitState(
      'a Fault, a DataView or an object without a prototype',
      'Store a plain object instead.',
    )
  }

  /** A key of a Map, or a member of a Set. @throws {UnfitState} */
  key<T>(key: T): T {
    this.values++
    if (typeof key === 'object' && key !== null)
      throw new UnfitState('objects in a Set or as keys of a Map', 'Use their ids or paths.')
    return key
  }

  /** @throws {UnfitState} */
  field(key: string): string {
    if (key === '__proto__') throw new UnfitState('the key __proto__')
    return key
  }

  #record(own: object): object {
    const record: Record<string, unknown> = {}
    for (const key of Object.keys(own))
      record[this.field(key)] = this.build((own as Record<string, unknown>)[key])
    return record
  }
}
