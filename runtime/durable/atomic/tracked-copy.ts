// A copy of a state that tells what an event function writes into it, at a cost that follows what the function touches.
//
// The function gets proxies. It may fail on those, as `structuredClone` does, which is why it never gets the real state so.
import { copyData } from '../../base/copy-data.ts'
import { isDictionary } from '../../base/predicates.ts'
import { payloadDepthMax } from '../../protocol/payload.ts'

/** A value or a key, and how many containers are above it. */
export type Written = readonly [value: unknown, depth: number]

type Collection = Map<unknown, unknown> | Set<unknown>

export class TrackedCopy {
  #state: unknown

  constructor(state: unknown) {
    this.#state = copyData(state)
  }

  /** @returns all that may be new in the state; undefined if that is not known, and this copy is then of no further use */
  apply(event: (state: unknown) => unknown): readonly Written[] | undefined {
    try {
      const tracking = new Tracking()
      this.#state = tracking.run(this.#state, event)
      return tracking.written
    } catch {
      return undefined
    }
  }
}

/** For one event. */
class Tracking {
  readonly written: Written[] = []
  readonly #proxies = new Map<object, object>()
  readonly #targets = new Map<unknown, object>()
  /** The objects that the event has without a proxy. They count as written. */
  readonly #exposed = new Set<unknown>()
  readonly #listsWithHoles = new Set<unknown[]>()
  /** By depth. */
  readonly #traps: ProxyHandler<object>[] = []
  /** The event may catch an exception, so a doubt is only noted. */
  #isDoubtful = false

  /** @returns the next state @throws if the event has done something that is not tracked */
  run(state: unknown, event: (state: unknown) => unknown): unknown {
    const returned = event(this.#lend(state, 0))
    const next = returned === state ? state : this.#plain(returned, 0)
    if (next !== state) this.#replaceRoot(state, next)
    for (const [value, depth] of this.written) this.#plain(value, depth)
    const hasHoles = this.#listsWithHoles.values().some((list) => Object.values(list).length !== list.length)
    if (hasHoles || this.#isDoubtful) throw new TypeError('The event has made an unusual change')
    return next
  }

  /** After `{ ...state, count }`, the objects that stay in their fields are not new. */
  #replaceRoot(state: unknown, next: unknown): void {
    if (!isDictionary(state) || !isDictionary(next)) return void this.written.push([next, 0])
    const changes = Object.getOwnPropertyDescriptors(next)
    for (const [key, change] of Object.entries(changes))
      if (typeof change.value === 'object' && change.value === state[key]) change.value = null
    this.written.push([Object.defineProperties({}, changes), 0])
  }

  #lend(value: unknown, depth: number): unknown {
    if (typeof value !== 'object' || value === null) return value
    if (this.#exposed.has(value) || this.#targets.has(value)) return value
    let proxy = this.#proxies.get(value)
    if (proxy !== undefined) return proxy
    if (!Array.isArray(value) && !isDictionary(value) && !isCollection(value))
      return this.#write(value, depth)
    proxy = new Proxy(value, (this.#traps[depth] ??= this.#trapsAt(depth)))
    this.#proxies.set(value, proxy)
    this.#targets.set(proxy, value)
    return proxy
  }

  /** @returns the value to store */
  #write(value: unknown, depth: number): unknown {
    const target = this.#targets.get(value)
    if (target === undefined) this.#exposed.add(value)
    this.written.push([target ?? value, depth])
    return target ?? value
  }

  #trapsAt(depth: number): ProxyHandler<object> {
    const doubt = (): boolean => (this.#isDoubtful = true)
    return {
      get: (target, key) => {
        if (isCollection(target)) return this.#memberOf(target, key, depth)
        const value: unknown = Reflect.get(target, key)
        return typeof value === 'object' && Object.hasOwn(target, key) ? this.#lend(value, depth + 1) : value
      },
      set: (target, key, value) => {
        if (typeof key === 'symbol' || key === '__proto__' || isCollection(target)) return doubt()
        if (!Array.isArray(target)) this.written.push([key, 0])
        else if (key !== 'length' && String(Number(key) >>> 0) !== key) return doubt()
        else if (Number(key === 'length' ? value : key) > target.length) this.#listsWithHoles.add(target)
        return Reflect.set(target, key, this.#write(value, depth + 1))
      },
      deleteProperty: (target, key) => {
        if (Array.isArray(target)) this.#listsWithHoles.add(target)
        return Reflect.deleteProperty(target, key)
      },
      defineProperty: doubt,
      setPrototypeOf: doubt,
      preventExtensions: doubt,
    }
  }

  /** The methods of a Map or a Set do not work on its proxy. */
  #memberOf(collection: Collection, key: string | symbol, depth: number): unknown {
    const member: unknown = Reflect.get(collection, key)
    if (typeof member !== 'function' || key === 'constructor') return member
    const call = (args: unknown[]): unknown => Reflect.apply(member, collection, args)
    if (key === 'set' || key === 'add')
      return (...args: unknown[]) => this.#lend(call(args.map((one) => this.#write(one, depth + 1))), depth)
    // Any other method hands out the members as they are.
    if (key !== 'get' && key !== 'has' && key !== 'delete') this.written.push([collection, depth])
    return (...args: unknown[]) => {
      const result = call(args.map((one) => this.#targets.get(one) ?? one))
      return key === 'get' ? this.#lend(result, depth + 1) : result
    }
  }

  /** Replaces the proxies in a value, in place. */
  #plain(value: unknown, depth: number): unknown {
    if (typeof value !== 'object' || value === null) return value
    const target = this.#targets.get(value)
    if (target !== undefined) return target
    if (depth > payloadDepthMax) throw new TypeError('The value may have a cycle')
    const plain = (member: unknown): unknown => this.#plain(member, depth + 1)
    if (isCollection(value)) {
      const entries = [...value.entries()]
      value.clear()
      for (const [key, member] of entries)
        if (value instanceof Map) value.set(plain(key), plain(member))
        else value.add(plain(member))
    } else if (Array.isArray(value) || isDictionary(value)) {
      for (const [key, member] of Object.entries(value)) {
        const own = plain(member)
        if (own !== member) Reflect.set(value, key, own)
      }
    }
    return value
  }
}

function isCollection(value: object): value is Collection {
  return value instanceof Map || value instanceof Set
}
