// Generated values, and the text by which two runs of a program are compared.

/** Mulberry32. It imports nothing, so that a program on any release can use it. */
export function seededRandom(seed: number): () => number {
  let state = seed >>> 0
  return () => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
}

export function pick<T>(random: () => number, choices: readonly T[]): T {
  return choices[Math.floor(random() * choices.length)]!
}

const primitives = [undefined, null, true, false, 0, -0, 7, -1.5, NaN, 2 ** 53, 2n ** 70n, '', 'a\0', 'é😀']
const keys = ['id', 'name', 'constructor', 'length', '7', 'é']

/**
 * Plain data of about `size` parts.
 * @param isTangled whether it also has objects that occur twice, and objects without a prototype
 */
export function generateValue(random: () => number, size: number, isTangled = false): unknown {
  const finished: unknown[] = []
  const leaf = () =>
    pick<() => unknown>(random, [
      () => pick(random, primitives),
      () => pick(random, primitives),
      () => new Date(Math.floor(random() * 2 ** 40)),
      () => Uint8Array.of(random() * 256, 2),
      () => (isTangled ? pick(random, finished) : 'text'),
    ])()
  const generate = (budget: number): unknown => {
    if (budget <= 1) return leaf()
    const length = 1 + Math.floor(random() * Math.min(budget, 3 + Math.sqrt(budget)))
    const parts = Array.from({ length }, () => generate((budget - 1) / length))
    const entries = parts.map((part, index) => [keys[index] ?? `key${index}`, part] as const)
    const value = pick<() => unknown>(random, [
      () => parts,
      () => new Set(parts),
      () => new Map(entries),
      () => Object.fromEntries(entries),
      () => Object.assign(isTangled ? Object.create(null) : {}, Object.fromEntries(entries)),
    ])()
    finished.push(value)
    return value
  }
  return generate(size)
}

/** Shows types, prototypes and the order of keys. An object's second occurrence is `@N`, for the Nth object. */
export function describeValue(value: unknown): string {
  const numbers = new Map<object, number>()
  const list = (parts: Iterable<unknown>) => Array.from(parts, describe).join(', ')
  const pairs = (entries: Iterable<[unknown, unknown]>) =>
    Array.from(entries, ([key, part]) => `${describe(key)}: ${describe(part)}`).join(', ')
  function describe(part: any): string {
    if (typeof part === 'string') return JSON.stringify(part)
    if (typeof part === 'bigint') return `${part}n`
    if (typeof part === 'function') return 'function'
    if (typeof part !== 'object' || part === null) return Object.is(part, -0) ? '-0' : String(part)
    if (numbers.has(part)) return `@${numbers.get(part)}`
    numbers.set(part, numbers.size)
    if (typeof part.tell === 'function') return `Ref(${part.path})`
    const kind = Object.getPrototypeOf(part)?.constructor.name ?? 'Bare'
    if (part instanceof Date) return `Date(${part.getTime()})`
    if (part instanceof Error) return `${kind}(${part.message})`
    if (part instanceof ArrayBuffer) return `${kind}[${list(new Uint8Array(part))}]`
    if (part instanceof Map) return `${kind}{${pairs(part)}}`
    if (Array.isArray(part)) return `[${list(part)}]`
    if (Symbol.iterator in part) return `${kind}[${list(part)}]`
    return `${kind === 'Object' ? '' : kind}{${pairs(Object.entries(part))}}`
  }
  return describe(value)
}
