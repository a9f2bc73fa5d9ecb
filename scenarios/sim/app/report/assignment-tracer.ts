// Finds the line of each assignment to an actor's state, by handing the handlers a proxy of it.
//
// A program can tell a proxy from its object, so this may change the run. It therefore gets a replay of its own, from
// which the report takes only the lines of the changes that the ordinary replay has made too.
import { inspect } from 'node:util'
import { ownProperty } from '../../../../runtime/base/own-property.ts'
import { replaceMember } from '../../determinism-guard.ts'
import { CallSite } from './call-site.ts'
import { fieldPath } from './fields.ts'
import { messageKey } from './recording.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { StateTracer } from '../../../../runtime/cell/observer.ts'
import type { Self } from '../../../../runtime/definitions/actor.ts'
import type { Callable } from '../../determinism-guard.ts'
import type { Handled, Recording } from './recording.ts'

/** Of one handler. The fields of earlier writes get the handler's line. */
const writesKept = 200
const searchesByIdentity: ReadonlySet<unknown> = new Set(['includes', 'indexOf', 'lastIndexOf'])
/** Each counts as one write to the whole list, because a call site for each moved item would be slow. */
const itemMovers: ReadonlySet<unknown> = new Set(['shift', 'unshift', 'splice', 'sort', 'reverse'])

interface Write {
  readonly site: CallSite
  /** The call that has applied the event whose function wrote. */
  readonly persist: CallSite | undefined
}

interface Trace {
  /** By field, in the order of the last writes. */
  readonly writes: Map<string, Write>
  readonly proxies: WeakMap<object, { readonly proxy: object; path: string }>
}

export class AssignmentTracer implements StateTracer, Disposable {
  readonly #current: (self: Self) => Handled | undefined
  readonly #undo = new DisposableStack()
  readonly #traces = new Map<Handled, Trace>()
  readonly #targets = new WeakMap<object, object>()
  /** Set during a call of `persist`. */
  #persist: { readonly trace: Trace; readonly site: CallSite } | undefined = undefined

  /** @param current the message whose handler is running */
  constructor(current: (self: Self) => Handled | undefined) {
    this.#current = current
    const clone = structuredClone
    const cloneUnwrapped: typeof clone = (value, options) => clone(this.unwrapped(value), options)
    this.#undo.defer(replaceMember(globalThis, 'structuredClone', cloneUnwrapped))
  }

  proxied(self: Self, state: unknown): unknown {
    const trace = this.#traceOf(self)
    return trace === undefined ? state : this.#proxyOf(state, '', trace)
  }

  replaced(self: Self): void {
    this.#note(this.#traceOf(self), '')
  }

  persisting<T>(self: Self, persist: () => T): T {
    const trace = this.#traceOf(self)
    // An event function that returns a new state assigns nothing. Its changes must not hide those of earlier events.
    if (trace?.writes.size === 0) this.#note(trace, '')
    this.#persist = trace && { trace, site: new CallSite() }
    try {
      return persist()
    } finally {
      this.#persist = undefined
    }
  }

  traceEvents({ events }: ActorDefinition): void {
    const table = events as Map<string, Callable>
    for (const [name, apply] of table) {
      const traced = (state: unknown, payload: unknown): unknown => {
        const given = this.#persist === undefined ? state : this.#proxyOf(state, '', this.#persist.trace)
        return this.unwrapped(Reflect.apply(apply, undefined, [given, payload]))
      }
      // The signature of an index has the function's text.
      table.set(name, Object.assign(traced, { toString: () => String(apply) }))
      this.#undo.defer(() => void table.set(name, apply))
    }
  }

  unwrapped<T>(value: T, seen: Set<object> = new Set()): T {
    if (!isContainer(value) || seen.has(value)) return value
    const target = this.#targets.get(value)
    if (target !== undefined) return target as T
    seen.add(value)
    if (value instanceof Map)
      for (const [key, one] of value) this.#replace(one, seen, (raw) => value.set(key, raw))
    else
      for (const key of Object.getOwnPropertyNames(value))
        this.#replace(ownProperty(value, key)?.value, seen, (raw) => Reflect.set(value, key, raw))
    return value
  }

  /** Gives each change the line of the last write to its field or to an object around it. Call after the run. */
  read(): void {
    for (const [{ changes }, { writes }] of this.#traces) {
      const latestFirst = Array.from(writes, ([path, { site, persist }]) => {
        const lines = new Set([persist?.line(), site.chain(undefined)].filter(Boolean))
        return { path, place: [...lines].join(' via ') || undefined }
      }).toReversed()
      for (const change of changes)
        change.place = latestFirst.find(({ path }) => contains(path, change.field))?.place
    }
  }

  [Symbol.dispose](): void {
    this.#undo.dispose()
  }

  #replace(value: unknown, seen: Set<object>, put: (raw: unknown) => unknown): void {
    const raw = this.unwrapped(value, seen)
    if (!Object.is(raw, value)) put(raw)
  }

  #traceOf(self: Self): Trace | undefined {
    const handled = this.#current(self)
    if (handled?.outcome !== 'running' || handled.actor === 'built-in') return undefined
    const trace = this.#traces.get(handled) ?? { writes: new Map(), proxies: new WeakMap() }
    this.#traces.set(handled, trace)
    return trace
  }

  #note(trace: Trace | undefined, path: string): void {
    if (trace === undefined) return
    if (!trace.writes.delete(path) && trace.writes.size >= writesKept) trace.writes.clear()
    trace.writes.set(path, { site: new CallSite(), persist: this.#persist?.site })
  }

  #proxyOf(value: unknown, path: string, trace: Trace): unknown {
    // A proxy of a frozen object must return that object's own members.
    if (!isContainer(value) || Object.isFrozen(value) || this.#targets.has(value)) return value
    const known = trace.proxies.get(value)
    if (known !== undefined) return Object.assign(known, { path }).proxy
    const pathOf = (): string => trace.proxies.get(value)?.path ?? path
    const isCollection = value instanceof Map || value instanceof Set
    const proxy = new Proxy(value, (isCollection ? this.#collectionTraps : this.#objectTraps)(pathOf, trace))
    trace.proxies.set(value, { proxy, path })
    this.#targets.set(proxy, value)
    return proxy
  }

  readonly #objectTraps = (pathOf: () => string, trace: Trace): ProxyHandler<object> => {
    const fieldOf = (target: object, key: string | symbol): string => fieldPath(pathOf(), target, String(key))
    return {
      get: (target, key) => {
        const member: unknown = Reflect.get(target, key)
        if (!Array.isArray(target) || !(searchesByIdentity.has(key) || itemMovers.has(key)))
          return this.#proxyOf(member, fieldOf(target, key), trace)
        return (...args: unknown[]): unknown => {
          if (itemMovers.has(key)) this.#note(trace, pathOf())
          return Reflect.apply(member as Callable, target, this.unwrapped(args))
        }
      },
      set: (target, key, value) => {
        const isLength = Array.isArray(target) && key === 'length'
        if (!isLength) this.#note(trace, fieldOf(target, key))
        else if (value < target.length) this.#note(trace, pathOf())
        return Reflect.set(target, key, this.unwrapped(value))
      },
      deleteProperty: (target, key) => {
        this.#note(trace, fieldOf(target, key))
        return Reflect.deleteProperty(target, key)
      },
    }
  }

  /** The methods of a Map or Set work only on the collection itself. */
  readonly #collectionTraps = (pathOf: () => string, trace: Trace): ProxyHandler<object> => ({
    get: (target, name) => {
      const member: unknown = Reflect.get(target, name)
      if (typeof member !== 'function' || name === 'constructor') return member
      const fieldOf = (key: unknown): string => fieldPath(pathOf(), target, inspect(key))
      return (...given: unknown[]): unknown => {
        const args = this.unwrapped(given)
        const isMap = target instanceof Map
        if (['set', 'add', 'delete', 'clear'].includes(String(name)))
          this.#note(trace, isMap && name !== 'clear' ? fieldOf(args[0]) : pathOf())
        else if (isMap && name === 'get') return this.#proxyOf(target.get(args[0]), fieldOf(args[0]), trace)
        else if (isMap && name !== 'has') {
          const entries = Array.from(
            target,
            ([key, one]) => [key, this.#proxyOf(one, fieldOf(key), trace)] as const,
          )
          return Reflect.apply(member, new Map(entries), args)
        }
        return Reflect.apply(member, target, args)
      }
    },
  })
}

function isContainer(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false
  const prototypes: unknown[] = [null, Object.prototype, Array.prototype, Map.prototype, Set.prototype]
  return prototypes.includes(Object.getPrototypeOf(value))
}

function contains(path: string, field: string): boolean {
  return path === '' || (field.startsWith(path) && /^$|^[.[]/.test(field.slice(path.length)))
}

/** Copies the lines of the assignments from a traced replay, for each message that has made the same change there. */
export function takeAssignments(recording: Recording, traced: Recording): void {
  const changesOf = new Map(traced.handled.map((one) => [keyOf(one), one.changes]))
  for (const one of recording.handled) {
    const places = new Map(changesOf.get(keyOf(one))?.map(({ field, place }) => [field, place]))
    for (const change of one.changes) change.place ??= places.get(change.field)
  }
}

function keyOf(one: Handled): string {
  return `${messageKey(one)} ${one.stateBefore} ${one.stateAfter}`
}
