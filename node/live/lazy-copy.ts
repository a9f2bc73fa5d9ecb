// Copies a state at the cost of what its user reads. Large collections are proxies that copy a member at its first use.
import { fill, freezeCopy, shellOf } from '../../runtime/durable/state/copy-data.ts'

/** Members that are copied at once, before the rest is left for later. */
const eagerMembers = 256

/** Counting the keys of a large object takes as long as copying it, so the answer is remembered. */
const knownLarge = new WeakSet<object>()

/**
 * Like `copyData`, but valid only while `root` does not change. `structuredClone` refuses its large collections; see
 * `isCloneError`.
 */
export function lazyCopy<T>(root: T, { isFrozen }: { readonly isFrozen: boolean }): T {
  const copies = new Map<object, object>()
  let budget = 0
  const complete = (shell: object, source: object, copyMember: (member: unknown) => unknown): void => {
    if (ArrayBuffer.isView(shell)) return
    fill(shell, source, copyMember)
    if (isFrozen) freezeCopy(shell)
  }
  const copy = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value
    const known = copies.get(value)
    if (known !== undefined) return known
    const members = countMembers(value)
    const isDeferred = members > budget
    const made = isDeferred
      ? deferredCopy(value, copyAfresh, (shell) => complete(shell, value, copyAfresh))
      : shellOf(value)
    if (made === undefined) return value
    copies.set(value, made)
    if (isDeferred) return made
    budget -= members
    complete(made, value, copy)
    return made
  }
  const copyAfresh = (value: unknown): unknown => {
    budget = eagerMembers
    return copy(value)
  }
  return copyAfresh(root) as T
}

/** Whether code may have failed only because it was given a lazy copy. */
export function isCloneError(error: unknown): boolean {
  return error instanceof Error && error.name === 'DataCloneError'
}

/** Zero for what is not a plain collection. */
function countMembers(value: object): number {
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype === Array.prototype) return (value as unknown[]).length
  if (prototype === Map.prototype || prototype === Set.prototype) return (value as Set<unknown>).size
  if (prototype !== Object.prototype) return 0
  if (knownLarge.has(value)) return eagerMembers + 1
  const { length } = Object.keys(value)
  if (length > eagerMembers) knownLarge.add(value)
  return length
}

/** Looks single members up in `source`. Anything else first fills the proxy's target, and then works on that. */
function deferredCopy(
  source: object,
  copy: (member: unknown) => unknown,
  complete: (shell: object) => void,
): object {
  const isKeyed = source instanceof Map || source instanceof Set
  const isRecord = !isKeyed && !Array.isArray(source)
  const shell = isRecord ? {} : (shellOf(source) as object)
  let isFilled = false
  const filled = (): object => {
    if (isFilled) return shell
    isFilled = true
    if (isRecord) Object.defineProperties(shell, Object.getOwnPropertyDescriptors({ ...source }))
    complete(shell)
    return shell
  }
  const callMethod = (name: PropertyKey, args: unknown[]): unknown => {
    const isLookup = !isFilled && (name === 'get' || name === 'has') && typeof args[0] !== 'object'
    const target = isLookup ? source : filled()
    const result: unknown = Reflect.apply(Reflect.get(target, name) as () => unknown, target, args)
    return isLookup ? copy(result) : result
  }
  return new Proxy(shell, {
    get(_, name): unknown {
      const member: unknown = Reflect.get(isFilled ? shell : source, name)
      // The methods of a Map or a Set do not accept a proxy as `this`.
      if (isKeyed && typeof member === 'function' && name !== 'constructor')
        return (...args: unknown[]) => callMethod(name, args)
      return isFilled ? member : copy(member)
    },
    has: (_, name) => Reflect.has(isFilled ? shell : source, name),
    ownKeys: () => Reflect.ownKeys(filled()),
    getOwnPropertyDescriptor: (_, name) => Reflect.getOwnPropertyDescriptor(filled(), name),
    set: (_, name, value) => Reflect.set(filled(), name, value),
    defineProperty: (_, name, descriptor) => Reflect.defineProperty(filled(), name, descriptor),
    deleteProperty: (_, name) => Reflect.deleteProperty(filled(), name),
    preventExtensions: () => Reflect.preventExtensions(filled()),
  })
}
